import {examples, textOrNoneFlag} from '#core/flags/flags.ts'
import type {Accountz} from '#topics/server/answers.ts'
import {responseCountArg, ServerRequest, serverRequestFlags} from '#topics/server/request.ts'

export default class ServerRequestAccounts extends ServerRequest<Accountz> {
  readonly impact = 'reads'
  static override summary = 'Request account details (accountz)'
  static override aliases = ['server:request:accountz', 'server:request:acct']
  static override examples = examples('', '1 --account APP')
  static override args = {wait: responseCountArg}
  static override flags = {
    ...serverRequestFlags,
    account: textOrNoneFlag('ACCOUNT', 'Show the details of this account'),
  }
  static override contradictions = [{archive: ['limit', 'offset']}]

  async run() {
    const {args, flags} = await this.parse(ServerRequestAccounts)
    const {account} = flags
    await this.request('ACCOUNTZ', flags, {...args, options: {account}})
  }
}
