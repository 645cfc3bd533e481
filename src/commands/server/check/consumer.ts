import {createCheckCommand} from '../../../lib/diagnosis/check/command.ts'
import {consumer} from '../../../lib/diagnosis/check/streams.ts'
import {examples} from '../../../lib/flags/flags.ts'

export default class ServerCheckConsumer extends createCheckCommand(consumer) {
  readonly impact = 'reads'
  static override summary = 'Check a consumer'
  static override description =
    'Checks pending messages, acknowledgements, the last delivery and replicas. Thresholds can also be set in the metadata of the consumer, for example `io.nats.monitor.unprocessed-critical`; flags override them.'
  static override examples = examples(
    '--stream ORDERS --consumer DISPATCH --unprocessed-critical 100k --last-delivery-critical 1h',
    '--stream ORDERS --consumer DISPATCH --unprocessed-critical 1 --outstanding-ack-critical 1 --wait 1m',
  )
}
