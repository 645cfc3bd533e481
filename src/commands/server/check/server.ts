import {examples} from '#core/flags/flags.ts'
import {createCheckCommand} from '#topics/diagnosis/check/command.ts'
import {server} from '#topics/diagnosis/check/servers.ts'

export default class ServerCheckServer extends createCheckCommand(server) {
  readonly impact = 'reads'
  static override summary = 'Check a server'
  static override description =
    'Checks load, connections, uptime, security settings and certificates. Requires the system account.'
  static override examples = examples(
    '--name n1 --cpu-warn 200 --cpu-critical 400 --mem-critical 4GiB --js-required',
  )
  static override commonFlags = ['name', 'cpu-warn', 'cpu-critical', 'mem-warn', 'mem-critical']
}
