import {NatsCommand} from '../../lib/command.ts'
import {shellWord} from '../../lib/connection/context/context.ts'
import {count, durationLimit, examples, sizeLimit, withFallbacks} from '../../lib/flags.ts'
import {newStream} from '../../lib/jetstream/config/stream-fields.ts'
import {deadLetterStreams} from '../../lib/jetstream/dead-letter-streams.ts'
import {DEAD_LETTER_SUBJECTS} from '../../lib/jetstream/dead-letters.ts'
import {Announcement} from '../../lib/jetstream/loss/announcement.ts'
import {createStream} from '../../lib/jetstream/make-stream.ts'
import type {StreamInfo} from '../../lib/jetstream/streams.ts'
import {covers} from '../../lib/message/subject.ts'

const MONTH = 30 * 86_400 * 1e9
const SIZE = 64 * 2 ** 20

export default class DeadLettersSetup extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Create the stream that keeps dead letters'
  static override description =
    `Creates the stream DEAD_LETTERS. It stores the advisories that servers publish when a consumer gives up on a message, from now on. The messages themselves stay in their streams.

Any other stream with the same subjects works as well, for example one in a file for \`nats apply\`. If there is one, nothing is changed.`
  static override examples = examples('', '--max-age 90d --max-bytes 1GiB')
  static override flags = withFallbacks(
    {
      'max-age': durationLimit({summary: 'Maximum age of dead letters'}),
      'max-bytes': sizeLimit(-1)({summary: 'Maximum size; the oldest dead letters are deleted first'}),
      replicas: count({summary: 'Number of replicas'}),
    },
    {'max-age': '30d', 'max-bytes': '64MiB', replicas: '3 in a cluster, otherwise 1'},
  )

  async run() {
    const {flags} = await this.parse(DeadLettersSetup)
    const api = await this.jetstream()
    const [existing, ...others] = await deadLetterStreams(api)
    if (existing) {
      const {name} = existing.config
      this.log(`Stream ${name} keeps dead letters already, and was not changed`)
      const kept = [existing, ...others].flatMap(({config}) => config.subjects ?? [])
      const missing = DEAD_LETTER_SUBJECTS.filter((all) => !kept.some((subject) => covers(subject, all)))
      if (missing.length > 0)
        this.notice(`It does not keep all of them. To change that: ${editLine(existing, missing)}`)
      return existing
    }
    const isCluster = !api.isForeign && Boolean(api.connection.info?.cluster)

    const info = await createStream(
      api,
      {
        ...newStream('DEAD_LETTERS'),
        description: 'Messages that consumers gave up on',
        subjects: DEAD_LETTER_SUBJECTS,
        max_age: flags['max-age'] ?? MONTH,
        max_bytes: flags['max-bytes'] ?? SIZE,
        num_replicas: flags.replicas ?? (isCluster ? 3 : 1),
      },
      Announcement.forOwnData('DEAD_LETTERS'),
    )

    this.log(`Stream ${info.config.name} was created`)
    return info
  }
}

/** The command that adds subjects to a stream. They replace those that they cover. */
function editLine({config: {name, subjects = []}}: StreamInfo, added: string[]): string {
  const others = subjects.filter((subject) => !added.some((all) => covers(all, subject)))
  return `nats stream edit ${shellWord(name)} --subjects '${[...others, ...added].join(',')}'`
}
