import {examples, Flags, textOrNoneFlag, withDefaultInHelp} from '#core/flags/flags.ts'
import type {Healthz} from '#topics/server/answers.ts'
import {responseCountArg, ServerRequest, serverRequestFlags} from '#topics/server/request.ts'

export default class ServerRequestJetstreamHealth extends ServerRequest<Healthz> {
  readonly impact = 'reads'
  static override summary = 'Request health details (healthz)'
  static override aliases = ['server:request:healthz']
  static override examples = examples('', '--account APP --stream ORDERS')
  static override args = {wait: responseCountArg}
  static override commonFlags = ['name', 'account', 'stream', 'details']
  static override flags = {
    ...serverRequestFlags,
    'js-enabled': Flags.boolean({
      char: 'J',
      allowNo: true,
      summary: 'Check only whether JetStream is enabled',
    }),
    'server-only': Flags.boolean({
      char: 'S',
      allowNo: true,
      summary: 'Check the server, not streams and consumers',
    }),
    account: textOrNoneFlag('ACCOUNT', 'Check only this account'),
    stream: textOrNoneFlag('STREAM', 'Check only this stream; needs --account'),
    consumer: textOrNoneFlag('CONSUMER', 'Check only this consumer; needs --stream'),
    details: withDefaultInHelp(
      'true',
      Flags.boolean({
        allowNo: true,
        summary: 'Report all problems instead of only the first',
      }),
    ),
  }
  static override contradictions = [
    {
      archive: [
        'limit',
        'offset',
        'js-enabled',
        'server-only',
        'account',
        'stream',
        'consumer',
        'details',
        'no-details',
      ],
    },
  ]

  async run() {
    const {args, flags} = await this.parse(ServerRequestJetstreamHealth)
    const {account, stream, consumer, details = true} = flags
    const options = {
      'js-enabled-only': flags['js-enabled'],
      'js-server-only': flags['server-only'],
      account,
      stream,
      consumer,
      details,
    }
    await this.request('HEALTHZ', flags, {...args, options})
  }
}
