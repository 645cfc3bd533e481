import {examples, Flags, textOrNoneFlag} from '#core/flags/flags.ts'
import type {Subsz} from '#topics/server/answers.ts'
import {pagedFlags, responseCountArg, ServerRequest} from '#topics/server/request.ts'

export default class ServerRequestSubscriptions extends ServerRequest<Subsz> {
  readonly impact = 'reads'
  static override summary = 'Request subscription details (subsz)'
  static override aliases = ['server:request:sub', 'server:request:subsz']
  static override examples = examples(
    '',
    '--detail --filter-account APP --filter-subject orders.new',
  )
  static override args = {wait: responseCountArg}
  static override commonFlags = ['detail', 'filter-account', 'filter-subject', 'name']
  static override flags = {
    ...pagedFlags,
    detail: Flags.boolean({summary: 'Include each subscription'}),
    'filter-account': textOrNoneFlag('ACCOUNT', 'Only subscriptions of this account'),
    'filter-subject': textOrNoneFlag('SUBJECT', 'Only subscriptions that match this subject'),
  }
  static override contradictions = [{archive: ['limit', 'offset', 'detail', 'filter-subject']}]

  async run() {
    const {args, flags} = await this.parse(ServerRequestSubscriptions)
    const options = {
      subscriptions: flags.detail,
      account: flags['filter-account'],
      test: flags['filter-subject'],
    }
    await this.request('SUBSZ', flags, {...args, options})
  }
}
