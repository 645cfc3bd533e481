import {examples, Flags, textOrNoneFlag, withDefaultInHelp} from '#core/flags/flags.ts'
import type {Ipqueuesz} from '#topics/server/answers.ts'
import {ServerRequest, serverRequestFlags} from '#topics/server/request.ts'

export default class ServerRequestIpqueue extends ServerRequest<Ipqueuesz> {
  readonly impact = 'reads'
  static override summary = 'Request internal queue details (ipqueuesz)'
  static override aliases = ['server:request:ipq', 'server:request:ipqueuesz']
  static override examples = examples('--no-all', '--filter "JetStream API queue"')
  static override flags = {
    ...serverRequestFlags,
    all: withDefaultInHelp('true', Flags.boolean({allowNo: true, summary: 'Include empty queues'})),
    filter: textOrNoneFlag('TEXT', 'Only queues with this text in their name'),
  }
  static override contradictions = [{archive: ['limit', 'offset', 'all', 'no-all', 'filter']}]

  async run() {
    const {flags} = await this.parse(ServerRequestIpqueue)
    const {all = true, filter} = flags
    await this.request('IPQUEUESZ', flags, {options: {all, filter}})
  }
}
