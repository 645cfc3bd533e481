import {Args, examples, Flags, textOrNoneFlag, withDefaultInHelp} from '#core/flags/flags.ts'
import type {Gatewayz} from '#topics/server/answers.ts'
import {responseCountArg, ServerRequest, serverRequestFlags} from '#topics/server/request.ts'

export default class ServerRequestGateways extends ServerRequest<Gatewayz> {
  readonly impact = 'reads'
  static override summary = 'Request gateway details (gatewayz)'
  static override aliases = [
    'server:request:gateway',
    'server:request:gwy',
    'server:request:gatewayz',
  ]
  static override examples = examples('', '0 C1 --filter-account APP')
  static override args = {
    wait: responseCountArg,
    'filter-name': Args.string({description: 'Only gateways to this cluster'}),
  }
  static override commonFlags = ['name', 'cluster', 'accounts', 'subscriptions']
  static override flags = {
    ...serverRequestFlags,
    'filter-account': textOrNoneFlag('ACCOUNT', 'Include the subject interest of this account'),
    accounts: Flags.boolean({summary: 'Include the subject interest of all accounts'}),
    subscriptions: withDefaultInHelp(
      'true',
      Flags.boolean({
        allowNo: true,
        summary: 'Include the subscriptions of these accounts',
      }),
    ),
  }
  static override contradictions = [
    {
      archive: [
        'limit',
        'offset',
        'filter-account',
        'accounts',
        'subscriptions',
        'no-subscriptions',
      ],
    },
  ]

  async run() {
    const {args, flags} = await this.parse(ServerRequestGateways)
    const {accounts, subscriptions = true} = flags
    const options = {
      name: args['filter-name'],
      account_name: flags['filter-account'],
      accounts,
      subscriptions,
      subscriptions_detail: subscriptions,
    }
    await this.request('GATEWAYZ', flags, {wait: args.wait, options})
  }
}
