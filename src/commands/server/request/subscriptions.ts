import {CliError, ExitCode} from '../../../lib/base/errors.ts'
import {examples, Flags, filterFlag} from '../../../lib/flags/flags.ts'
import {number} from '../../../lib/output/human.ts'
import type {Subsz} from '../../../lib/server/answers.ts'
import {pagedFlags, ServerRequest, wait} from '../../../lib/server/request.ts'
import type {Answer} from '../../../lib/system/answer.ts'

/** About 10 MB for each server. */
const MAX_SUBSCRIPTIONS = 100_000

export default class ServerRequestSubscriptions extends ServerRequest<Subsz> {
  readonly impact = 'reads'
  static override summary = 'Request subscription details (subsz)'
  static override aliases = ['server:request:sub', 'server:request:subsz']
  static override examples = examples(
    '',
    '--detail --filter-account APP --filter-subject orders.new',
  )
  static override args = {wait}
  static override flags = {
    ...pagedFlags,
    detail: Flags.boolean({summary: 'Include each subscription'}),
    'filter-account': filterFlag('ACCOUNT', 'Only subscriptions of this account'),
    'filter-subject': filterFlag('SUBJECT', 'Only subscriptions that match this subject'),
  }
  static override contradictions = [{archive: ['limit', 'offset', 'detail', 'filter-subject']}]

  async run() {
    const {args, flags} = await this.parse(ServerRequestSubscriptions)
    const options = {
      subscriptions: flags.detail,
      account: flags['filter-account'],
      test: flags['filter-subject'],
    }
    const wantsWholeList = flags.detail && flags.limit === undefined && flags.offset === undefined
    if (!wantsWholeList) return this.request('SUBSZ', flags, {...args, options})

    // Servers list subscriptions in another order each time, so pages would repeat and omit some.
    const truncated: string[] = []
    const onAnswer = ({server, data: {subscriptions_list: list}}: Answer) => {
      if (Array.isArray(list) && list.length >= MAX_SUBSCRIPTIONS) truncated.push(server.name)
    }
    await this.request('SUBSZ', {...flags, limit: MAX_SUBSCRIPTIONS}, {...args, options, onAnswer})

    if (truncated.length > 0) {
      throw new CliError(
        `the list ends after ${number(MAX_SUBSCRIPTIONS)} subscriptions of ${truncated.toSorted().join(', ')}`,
        {
          exitCode: ExitCode.Partial,
          hint: 'select one server with --name and set a higher --limit, or pass --filter-account',
        },
      )
    }
  }
}
