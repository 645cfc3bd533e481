import {examples} from '#core/flags/flags.ts'
import {createCheckCommand} from '#topics/diagnosis/check/command.ts'
import {connection} from '#topics/diagnosis/check/connection.ts'

export default class ServerCheckConnection extends createCheckCommand(connection) {
  readonly impact = 'reads'
  static override summary = 'Check connection and response times'
  static override aliases = ['server:check:conn']
  static override description =
    'Measures the time to connect, the round-trip time of a ping, and the time of a request that this command answers itself. Exit codes follow the convention of Nagios plugins: 0 OK, 1 warning, 2 critical, 3 unknown.'
  static override examples = examples('--wait 60s', '--format prometheus --outfile nats.prom')
  static override commonFlags = ['connect-warn', 'connect-critical', 'rtt-warn', 'rtt-critical']
}
