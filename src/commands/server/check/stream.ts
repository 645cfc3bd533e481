import {examples} from '#core/flags/flags.ts'
import {createCheckCommand} from '#topics/diagnosis/check/command.ts'
import {stream} from '#topics/diagnosis/check/streams.ts'

export default class ServerCheckStream extends createCheckCommand(stream) {
  readonly impact = 'reads'
  static override summary = 'Check a stream'
  static override description =
    'Checks messages, subjects, replicas and sources. The alerts for messages mean this many or fewer. Those for subjects mean this many or more, or fewer if --subjects-warn is above --subjects-critical. Thresholds can also be set in the metadata of the stream, for example `io.nats.monitor.msgs-critical`; flags override them.'
  static override examples = examples(
    '--stream ORDERS --msgs-warn 1000 --msgs-critical 100',
    '--stream ORDERS --peer-expect 3 --peer-lag-critical 100 --peer-seen-critical 10s',
  )
  static override commonFlags = [
    'stream',
    'msgs-warn',
    'msgs-critical',
    'peer-expect',
    'peer-lag-critical',
  ]
}
