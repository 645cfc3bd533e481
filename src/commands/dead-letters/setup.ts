import {CliError, ExitCode} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {
  countFlag,
  durationLimit,
  examples,
  sizeLimit,
  withDefaultsInHelp,
} from '#core/flags/flags.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {addStream} from '#core/jetstream/change/save-stream.ts'
import {listUnsetFields} from '#core/jetstream/change/wanted.ts'
import {defaultStreamConfig} from '#core/jetstream/config/stream-fields.ts'
import {deadLetterStreams} from '#core/jetstream/health/dead-letter-streams.ts'
import {
  CONSUMER_ADVISORIES,
  DEAD_LETTER_SUBJECTS,
  DEFAULT_STORE,
  findMissingSubjects,
  findStoreDefect,
} from '#core/jetstream/health/dead-letters.ts'
import {covers} from '#core/message/subject.ts'
import {counted} from '#core/output/human.ts'
import {describeLosses} from '#topics/dead-letters/losses.ts'

const DEFAULT_MAX_AGE_NS = 30 * 86_400 * 1e9
const DEFAULT_MAX_BYTES = 64 * 2 ** 20

export default class DeadLettersSetup extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Create the stream that keeps dead letters'
  static override description =
    `Creates the stream DEAD_LETTERS. It stores the advisories that servers publish when a consumer gives up on a message, from now on. The messages themselves are not copied. A warning names the work queues and interest streams that can delete them.

Any other stream with the same subjects works as well, for example one in a file for \`nats apply\`. If there is one, nothing is changed. It is an error if that stream would lose dead letters, for example with interest retention.`
  static override examples = examples('', '--max-age 90d --max-bytes 1GiB')
  static override flags = withDefaultsInHelp(
    {
      'max-age': durationLimit({summary: 'Maximum age of dead letters'}),
      'max-bytes': sizeLimit(-1)({
        summary: 'Maximum size; the oldest dead letters are deleted first',
      }),
      replicas: countFlag({summary: 'Number of replicas'}),
    },
    {
      'max-age': '30d',
      'max-bytes': '64MiB',
      replicas: '3 in a cluster, if the account allows it; otherwise 1',
    },
  )

  async run() {
    const {flags} = await this.parse(DeadLettersSetup)
    const api = await this.jetstream()

    const [stores, losses] = await Promise.all([deadLetterStreams(api), describeLosses(api)])
    for (const loss of losses) this.warn(loss)

    const [existing] = stores
    if (existing) {
      for (const store of stores) checkStore(store)
      this.log(`Stream ${existing.config.name} already stores dead letters, and was not changed`)

      const missing = findMissingSubjects(stores)
      if (missing.length > 0) {
        this.notice(
          `It does not keep all of them. To change that: ${addSubjectsCommand(existing, missing)}`,
        )
      }

      for (const {config} of stores) {
        if (config.deny_delete) {
          this.inform(
            `${config.name} does not allow deleting messages: replay and drop cannot work`,
          )
        }
      }

      return existing
    }

    const hasClusterName = !api.isForeign && Boolean(api.connection.info?.cluster)
    const config = {
      ...defaultStreamConfig(DEFAULT_STORE),
      description: 'Messages that consumers gave up on',
      subjects: DEAD_LETTER_SUBJECTS,
      max_age: flags['max-age'] ?? DEFAULT_MAX_AGE_NS,
      max_bytes: flags['max-bytes'] ?? DEFAULT_MAX_BYTES,
      num_replicas: flags.replicas ?? (hasClusterName ? 3 : 1),
    }
    const open = listUnsetFields({max_bytes: flags['max-bytes'], num_replicas: flags.replicas})
    const {info} = await addStream(this.changes, api, {config, open}, {})

    this.log(`Stream ${info.config.name} was created`)
    return info
  }
}

/** @throws CliError (8) if a stream has the subjects of dead letters, but loses them unnoticed */
function checkStore(store: StreamInfo): void {
  const {name, max_msgs_per_subject: perConsumer = -1} = store.config
  const exitCode = ExitCode.Conflict
  const defect = findStoreDefect(store)
  if (defect) {
    throw new CliError(
      `stream ${name} subscribes to the dead letter subjects, but does not keep the messages: ${defect}`,
      {
        exitCode,
        hint: `two streams cannot store the same subjects: change that setting, or remove the subjects under ${CONSUMER_ADVISORIES} from the stream and run setup again`,
      },
    )
  }
  if (perConsumer > 0) {
    throw new CliError(
      `stream ${name} keeps only ${counted(perConsumer, 'dead letter')} per consumer`,
      {
        exitCode,
        hint: `remove the limit: ${shellLine`nats stream edit ${name} --max-msgs-per-subject=-1`}`,
      },
    )
  }
}

/** The command that adds subjects to a stream. They replace those that they cover. */
function addSubjectsCommand({config: {name, subjects = []}}: StreamInfo, added: string[]): string {
  const others = subjects.filter((subject) => !added.some((wider) => covers(wider, subject)))
  return shellLine`nats stream edit ${name} --subjects ${[...others, ...added].join(',')}`
}
