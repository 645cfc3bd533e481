import {NatsCommand} from '../../lib/command.ts'
import {Args, bytes, examples, Flags, ignoredAll} from '../../lib/flags/flags.ts'
import {checkName} from '../../lib/jetstream/name.ts'
import {checkExists} from '../../lib/jetstream/streams.ts'
import {bytes as humanBytes} from '../../lib/output/human.ts'
import {Progress} from '../../lib/output/progress.ts'
import {renderSaved, saveStream} from '../../lib/stream/backup/save.ts'

export default class StreamBackup extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Back up a stream'
  static override description =
    `Backs up the configuration, messages and consumers into two files: backup.json and stream.tar.s2. An existing backup in the folder is replaced only once the new one is complete. To back up all streams, use \`account backup\`.

The backup is restarted up to twice if no data arrives within --timeout, the connection is lost or the stream leader changes. Older servers cannot back up streams with memory storage.`
  static override aliases = ['stream:snapshot']
  static override examples = examples(
    'ORDERS orders-backup',
    'ORDERS orders-backup --check --no-consumers',
  )
  static override args = {
    stream: Args.string({description: 'Stream to back up', required: true}),
    target: Args.string({description: 'Folder for the backup', required: true}),
  }
  static override flags = {
    all: ignoredAll,
    progress: Flags.boolean({
      allowNo: true,
      default: true,
      summary: 'Show progress on a terminal, and the size and rate at the end',
    }),
    check: Flags.boolean({summary: 'Check all messages for corruption first'}),
    consumers: Flags.boolean({allowNo: true, default: true, summary: 'Include the consumers'}),
    'chunk-size': bytes({summary: 'Chunk size, from 1k to 1M (default 512k)'}),
    'window-size': bytes({summary: 'Maximum unacknowledged data in flight (default 8M)'}),
  }

  async run() {
    const {args, flags} = await this.parse(StreamBackup)
    this.finishChanges()
    const {stream, target} = args
    checkName('stream', stream)
    const api = await this.jetstream()
    await checkExists(api, stream)

    let progress: Progress | undefined
    const {consumers, check, 'chunk-size': chunkSize, 'window-size': windowSize} = flags
    if (check) this.notice('The server checks all messages first; this can take a long time')
    const options = {consumers, check, chunkSize, windowSize}
    const saved = await saveStream(api, stream, target, options, {
      warn: this.warn,
      begun: ({state}) => {
        this.log(`Starting backup of Stream "${stream}" with ${humanBytes(state.bytes)}\n`)
        if (flags.progress) progress = new Progress(state.bytes, 'bytes')
      },
      progress: ({unpacked}) => progress?.update(unpacked),
    }).finally(() => progress?.finish())

    if (progress) this.log(` done! [${progress.summary()}]\n`)
    this.log(renderSaved(saved))
    return saved
  }
}
