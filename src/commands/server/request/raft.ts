import {examples, textOrNoneFlag} from '#core/flags/flags.ts'
import type {Raftz} from '#topics/server/answers.ts'
import {ServerRequest, serverRequestFlags} from '#topics/server/request.ts'

export default class ServerRequestRaft extends ServerRequest<Raftz> {
  readonly impact = 'reads'
  static override summary = 'Request Raft group details (raftz)'
  static override aliases = ['server:request:raftz']
  static override examples = examples('', '--group _meta_ | jq .server.name')
  static override flags = {
    ...serverRequestFlags,
    account: textOrNoneFlag('ACCOUNT', 'Groups of this account instead of the meta group'),
    group: textOrNoneFlag('GROUP', 'Only this group'),
  }
  static override contradictions = [{archive: ['limit', 'offset', 'group']}]

  async run() {
    const {flags} = await this.parse(ServerRequestRaft)
    const {account, group} = flags
    await this.request('RAFTZ', flags, {options: {account, group}})
  }
}
