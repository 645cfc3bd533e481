import {after} from '#core/base/timer.ts'
import {NatsCommand} from '#core/command.ts'
import {selectConnectionFlags} from '#core/connection/same-connection.ts'
import {examples, positiveDuration} from '#core/flags/flags.ts'
import {pickConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {allStreamsFlag, consumerArgs} from '#core/jetstream/api/pick.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import {isOutputTerminal} from '#core/output/terminal.ts'
import {
  type AnswerEvent,
  type OverdueEvent,
  printJson,
  printLines,
  TerminalPrinter,
} from '#topics/consumer/watch/events.ts'
import {renderSummary, summarize, type WatchSummary} from '#topics/consumer/watch/summary.ts'
import {ConsumerWatcher} from '#topics/consumer/watch/watcher.ts'

export default class ConsumerWatch extends NatsCommand<AnswerEvent | OverdueEvent | WatchSummary> {
  readonly impact = 'reads'
  static override summary = 'Show why messages are redelivered'
  static override description =
    `Prints the acknowledgements of a consumer's workers as they happen. It consumes nothing. At Ctrl+C, after --duration, or when the consumer is deleted, a summary says whether workers answer late, reject messages, or do not answer. Watch for longer than the ack wait.

In a terminal, a busy consumer gets one line a second, and single lines only for what went wrong.`
  static override examples = examples('ORDERS DISPATCH', 'ORDERS DISPATCH --duration 2m --json')
  static override args = consumerArgs
  static override flags = {
    all: allStreamsFlag,
    duration: positiveDuration({summary: 'Stop after this time'}),
  }

  /** One line for each event. The last line is the summary. */
  async run() {
    const {args, flags} = await this.parse(ConsumerWatch)
    const api = await this.jetstream()
    const {info} = await pickConsumerInfo(api, args, {all: flags.all})

    const output = new OutputStream()
    const {reporter} = this
    const printer = this.choosePrinter(output)
    const watcher = new ConsumerWatcher(api, info, {output, printer, reporter})

    const stopWatch = new AbortController()
    const cancelTimer = flags.duration && after(flags.duration, () => stopWatch.abort())
    const watching = watcher.run(AbortSignal.any([this.interrupt, stopWatch.signal]))
    // `watching` is still running if the reader of stdout has exited first. The abort ends it.
    const observation = await output.untilReaderExits(watching).finally(() => {
      stopWatch.abort()
      if (cancelTimer) cancelTimer()
    })

    const summary = summarize(observation, selectConnectionFlags(flags))
    this.log(renderSummary(summary, observation))
    this.emit(summary)
  }

  private choosePrinter(output: OutputStream) {
    if (this.jsonOutput) return printJson(output)
    return isOutputTerminal() ? new TerminalPrinter(output) : printLines(output)
  }
}
