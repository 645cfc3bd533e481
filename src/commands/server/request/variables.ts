import {examples} from '#core/flags/flags.ts'
import {responseCountArg, ServerRequest, serverRequestFlags} from '#topics/server/request.ts'
import type {Varz} from '../../../api-types/monitoring.ts'

export default class ServerRequestVariables extends ServerRequest<Varz> {
  readonly impact = 'reads'
  static override summary = 'Request server details (varz)'
  static override aliases = ['server:request:var', 'server:request:varz']
  static override examples = examples('', '--name n1 | jq .data.max_payload')
  static override args = {wait: responseCountArg}
  static override flags = serverRequestFlags
  static override contradictions = [{archive: ['limit', 'offset']}]

  async run() {
    const {args, flags} = await this.parse(ServerRequestVariables)
    await this.request('VARZ', flags, args)
  }
}
