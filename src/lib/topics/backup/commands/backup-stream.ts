import {NatsCommand} from '#core/command.ts'
import {Args, bytesFlag, Flags, ignoredAll} from '#core/flags/flags.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {checkExists} from '#core/jetstream/api/streams.ts'
import {bytes as humanBytes} from '#core/output/human.ts'
import {Progress} from '#core/output/live/progress.ts'
import {describeRedelivering, failIfIncomplete, type Omissions} from '../omissions.ts'
import {type ArchiveNaming, renderSaved, saveStream} from '../save.ts'

/** `backup stream` and `stream backup`. */
export abstract class BackupStreamCommand extends NatsCommand {
  readonly impact = 'reads'
  protected abstract readonly naming: ArchiveNaming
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
    'chunk-size': bytesFlag({summary: 'Chunk size, from 1k to 1M (default 64k)'}),
    'window-size': bytesFlag({
      summary: 'Maximum unacknowledged data in flight (default 8M; nats-server 2.12.5)',
    }),
  }

  async run() {
    const {args, flags} = await this.parse(BackupStreamCommand)
    this.changes.continueIfStdoutCloses()
    const {stream, target} = args
    checkName('stream', stream)
    const api = await this.jetstream()
    await checkExists(api, stream)

    let progress: Progress | undefined
    const {consumers, check, 'chunk-size': chunkSize, 'window-size': windowSize} = flags
    if (check) this.notice('The server checks all messages first; this can take a long time')
    const options = {consumers, check, chunkSize, windowSize, naming: this.naming}
    let omissions: Omissions = {redelivering: []}
    const saved = await saveStream(api, stream, target, options, {
      omitted: (found) => {
        omissions = found
      },
      reporter: this.reporter,
      begun: ({state}) => {
        this.log(`Starting backup of Stream "${stream}" with ${humanBytes(state.bytes)}\n`)
        if (flags.progress) progress = new Progress(state.bytes, 'bytes')
      },
      progress: ({unpacked}) => progress?.update(unpacked),
    }).finally(() => progress?.finish())

    if (progress) this.log(` done! [${progress.summary()}]\n`)
    this.log(renderSaved(saved))
    const {redelivering, isAvoidable} = omissions
    if (redelivering.length > 0) this.notice(describeRedelivering(redelivering))
    failIfIncomplete(isAvoidable ? [stream] : [], saved)
    return saved
  }
}
