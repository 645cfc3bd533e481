import {NotFoundError} from '#core/base/errors.ts'
import {didYouMean} from '#core/base/flag-words.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {age, formatNumber, localTime} from '#core/output/human.ts'
import {type Row, renderRecord} from '#core/output/layout/record.ts'
import {fitEachToModel, fitToModel, integerFields, textFields} from '#core/system-api/conform.ts'
import {selection, sourceFlags} from '#core/system-api/flags.ts'
import {
  collectAnswers,
  requireAllServers,
  type ServerSelection,
  type Servers,
} from '#core/system-api/servers.ts'
import type {Account} from '#topics/server/answers.ts'

export default class ServerAccountInfo extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Show an account as a server sees it'
  static override description =
    'Shows its mappings, imports and exports. The numbers of connections and subscriptions are those of one server, selected by --host.'
  static override aliases = ['server:account:i']
  static override examples = examples('APP', 'APP --json')
  static override args = {
    account: Args.string({required: true, description: 'Name or public key of the account'}),
  }
  static override flags = {host: selection.host, ...sourceFlags}

  async run() {
    const {args, flags} = await this.parse(ServerAccountInfo)
    const found = await readAccount(await this.servers(flags), args.account, {
      name: flags.host,
    })

    this.log(() => renderAccount(found))
    return requireAllServers(found.account as Account, flags.monitor ? found.faults : [])
  }
}

// These are models for `fitToModel`: they give the types and defaults of the response fields.
const DESTINATION = {subject: '', weight: 100, cluster: ''}
const IMPORT = {
  ...textFields('subject', 'account', 'local_subject', 'type'),
  invalid: false,
  share: false,
  tracking: false,
}
const EXPORT = {
  ...textFields('subject', 'type', 'response_type'),
  token_req: false,
  approved_accounts: [''],
}
const ACCOUNT = {
  ...textFields('account_name', 'update_time', 'issuer_key', 'name_tag'),
  ...integerFields('client_connections', 'leafnode_connections', 'subscriptions'),
  expired: false,
  complete: false,
  jetstream_enabled: false,
  mappings: {},
  imports: [IMPORT],
  exports: [EXPORT],
}

async function suggestAccount(servers: Servers, name: string) {
  const {answers} = await collectAnswers(servers, {kind: 'ACCOUNTZ'})
  return didYouMean(
    name,
    answers.flatMap(({data}) => fitToModel(data, {accounts: ['']}).accounts),
  )
}

/**
 * Returns the account as one server sees it: the first by name, preferably among those with
 * JetStream, because the others report that the account has none. `faults` leaves out the servers
 * that do not know the account.
 */
async function readAccount(servers: Servers, name: string, select: ServerSelection = {}) {
  const question = {kind: 'ACCOUNTZ', options: {account: name}, select} as const
  const {answers, faults} = await collectAnswers(servers, question).catch((error) => {
    throw /does not exist/i.test(error.message)
      ? new NotFoundError(`account ${name} does not exist`, undefined, () =>
          suggestAccount(servers, name),
        )
      : error
  })

  const found = answers.map(({data, server}) => {
    const account = fitToModel(data.account_detail, ACCOUNT)
    return {
      account,
      server: server.name,
      isSystem: data.system_account === account.account_name,
      now: server.time,
      faults: faults.filter(({problem}) => !/does not exist/i.test(problem)),
    }
  })

  found.sort(
    (a, b) =>
      Number(b.account.jetstream_enabled) - Number(a.account.jetstream_enabled) ||
      (a.server < b.server ? -1 : 1),
  )
  return found[0]!
}

function renderAccount({
  account,
  server,
  isSystem,
  now,
}: Awaited<ReturnType<typeof readAccount>>): string {
  const {mappings, imports, exports} = account
  return renderRecord(
    `Account information for account ${account.account_name}`,
    [
      {
        title: 'Details',
        rows: [
          ['Complete', account.complete],
          ['Expired', account.expired],
          ['System Account', isSystem],
          [
            'Updated',
            `${localTime(account.update_time)} (${age(account.update_time, Date.parse(now))} ago)`,
          ],
          ['JetStream', account.jetstream_enabled],
          ['Issuer', account.issuer_key || undefined],
          ['Tag', account.name_tag || undefined],
        ] as Row[],
      },
      {
        title: `On server ${server}`,
        rows: [
          ['Connections', formatNumber(account.client_connections)],
          ['Leaf nodes', formatNumber(account.leafnode_connections)],
          ['Subscriptions', formatNumber(account.subscriptions)],
        ] as Row[],
      },
      {
        title: 'Mappings',
        rows: joinBlocks(Object.entries(fitEachToModel(mappings, [DESTINATION])).map(mappingRows)),
      },
      {title: 'Imports', rows: joinBlocks(imports.map(importRows))},
      {title: 'Exports', rows: joinBlocks(exports.map(exportRows))},
    ].filter(({rows}) => rows.length > 0),
  )
}

/** Joins blocks of rows, with an empty line (`null`) between blocks. */
const joinBlocks = (all: Row[][]): (Row | null)[] =>
  all.flatMap((rows, i) => (i === 0 ? rows : [null, ...rows]))

const mappingRows = ([source, destinations]: [string, (typeof DESTINATION)[]]): Row[] => [
  ['Subject', source],
  [
    'Destination',
    destinations.map(({subject, weight, cluster}) =>
      [
        subject,
        ...(weight === 100 ? [] : [`${weight} %`]),
        ...(cluster ? [`in cluster ${cluster}`] : []),
      ].join(', '),
    ),
  ],
]

const importRows = ({
  subject,
  account,
  local_subject: local,
  type,
  invalid,
  share,
  tracking,
}: typeof IMPORT): Row[] => [
  [
    'Subject',
    `${local && local !== subject ? `${local} from subject ${subject}` : subject} in account ${account}`,
  ],
  ['Type', type],
  ['Sharing', share],
  ['Tracking', tracking],
  ['Invalid', invalid || undefined],
]

const exportRows = ({
  subject,
  type,
  token_req,
  response_type,
  approved_accounts,
}: typeof EXPORT): Row[] => [
  ['Subject', subject],
  ['Type', type],
  ['Tokens Required', token_req],
  ['Response Type', response_type || undefined],
  ['Accounts', approved_accounts.length > 0 ? approved_accounts : undefined],
]
