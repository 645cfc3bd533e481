import {examples} from '#core/flags/flags.ts'
import {createCheckCommand} from '#topics/diagnosis/check/command.ts'
import {consumer} from '#topics/diagnosis/check/streams.ts'

export default class ServerCheckConsumer extends createCheckCommand(consumer) {
  readonly impact = 'reads'
  static override summary = 'Check a consumer'
  static override description =
    'Checks pending messages, acknowledgements, the last delivery and replicas. Thresholds can also be set in the metadata of the consumer, for example `io.nats.monitor.unprocessed-critical`; flags override them.\n\nTo wait until a consumer is drained, use --unprocessed-critical 1 --outstanding-ack-critical 1 with --wait. A threshold of 0 is off.'
  static override examples = examples(
    '--stream ORDERS --consumer DISPATCH --unprocessed-critical 100k --last-delivery-critical 1h',
  )
  static override commonFlags = [
    'stream',
    'consumer',
    'unprocessed-critical',
    'outstanding-ack-critical',
  ]
}
