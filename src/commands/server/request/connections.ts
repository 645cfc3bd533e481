import {UsageError} from '#core/base/errors.ts'
import {examples, Flags, sequenceFlag, textOrNoneFlag, withGroups} from '#core/flags/flags.ts'
import type {Connz} from '#topics/server/answers.ts'
import {
  pagedFlags,
  responseCountArg,
  ServerRequest,
  serverRequestGroups,
} from '#topics/server/request.ts'

const SORTS = [
  'cid',
  'start',
  'subs',
  'pending',
  'msgs_to',
  'msgs_from',
  'bytes_to',
  'bytes_from',
  'last',
  'idle',
  'uptime',
  'stop',
  'reason',
  'rtt',
]
/** The request has the state as a number. */
const STATE_CODES = {open: 0, closed: 1, all: 2}

export default class ServerRequestConnections extends ServerRequest<Connz> {
  readonly impact = 'reads'
  static override summary = 'Request connection details (connz)'
  static override aliases = ['server:request:conn', 'server:request:connz']
  static override examples = examples(
    '--sort subs --limit 10',
    '--filter-account APP --subscriptions',
    '--filter-state closed --sort stop --name n1',
  )
  static override args = {wait: responseCountArg}
  static override commonFlags = ['filter-account', 'filter-user', 'subscriptions', 'limit', 'name']
  static override flags = withGroups(serverRequestGroups, {
    ...pagedFlags,
    sort: Flags.string({
      options: SORTS,
      helpValue: 'FIELD',
      summary: 'Order on each server (default cid)',
    }),
    subscriptions: Flags.boolean({summary: 'Include the subscriptions of each connection'}),
    'filter-cid': sequenceFlag({helpValue: 'CID', summary: 'Only the connection with this id'}),
    'filter-state': Flags.string({
      options: Object.keys(STATE_CODES),
      summary: 'Only connections in this state (default open)',
    }),
    'filter-user': textOrNoneFlag(
      'USER',
      'Only connections of this user; in operator mode, its public key',
    ),
    'filter-account': textOrNoneFlag('ACCOUNT', 'Only connections of this account'),
    'filter-subject': textOrNoneFlag(
      'SUBJECT',
      'Only connections with a subscription that matches this subject; needs --filter-account',
    ),
    'filter-empty': Flags.boolean({summary: 'Omit servers without matching connections'}),
  })
  static override contradictions = [
    {archive: ['limit', 'offset', 'sort', 'subscriptions']},
    {archive: ['filter-cid', 'filter-state', 'filter-user', 'filter-subject']},
  ]

  async run() {
    const {args, flags} = await this.parse(ServerRequestConnections)
    if (flags['filter-subject'] && !flags['filter-account']) {
      throw new UsageError(
        '--filter-subject needs --filter-account',
        'name the account of the subscriptions',
      )
    }

    const state = flags['filter-state']
    const options = {
      // Include users and accounts.
      auth: true,
      sort: flags.sort,
      subscriptions: flags.subscriptions,
      subscriptions_detail: flags.subscriptions,
      cid: flags['filter-cid'],
      state: state && STATE_CODES[state as keyof typeof STATE_CODES],
      user: flags['filter-user'],
      acc: flags['filter-account'],
      filter_subject: flags['filter-subject'],
    }

    const hasConnections = ({connections}: {connections?: unknown}) =>
      Array.isArray(connections) && connections.length > 0
    const wanted = flags['filter-empty']
      ? ({data}: {data: object}) => hasConnections(data)
      : undefined
    await this.request('CONNZ', flags, {...args, options, wanted})
  }
}
