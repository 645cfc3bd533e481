import {examples, Flags, textOrNoneFlag, withGroups} from '#core/flags/flags.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import type {Jsz} from '#topics/server/answers.ts'
import {
  pagedFlags,
  responseCountArg,
  ServerRequest,
  serverRequestGroups,
} from '#topics/server/request.ts'

export default class ServerRequestJetstream extends ServerRequest<Jsz> {
  readonly impact = 'reads'
  static override summary = 'Request JetStream details (jsz)'
  static override aliases = ['server:request:jsz', 'server:request:js']
  static override examples = examples(
    '',
    '--all > jetstream.ndjson',
    '--account APP --streams --stream-leader',
  )
  static override args = {wait: responseCountArg}
  static override commonFlags = ['streams', 'consumer', 'config', 'account', 'leader', 'name']
  static override flags = withGroups(serverRequestGroups, {
    ...pagedFlags,
    account: textOrNoneFlag('ACCOUNT', 'Only this account'),
    accounts: Flags.boolean({summary: 'Include accounts'}),
    streams: Flags.boolean({summary: 'Include streams'}),
    consumer: Flags.boolean({summary: 'Include consumers'}),
    config: Flags.boolean({summary: 'Include the configuration of streams and consumers'}),
    raft: Flags.boolean({summary: 'Include the Raft groups of streams and consumers'}),
    leader: Flags.boolean({summary: 'Only the meta leader'}),
    'stream-leader': Flags.boolean({summary: 'Only streams led by the server'}),
    all: Flags.boolean({
      summary: 'Include accounts, streams, consumers, configuration and Raft groups',
    }),
  })
  static override contradictions = [
    {archive: ['limit', 'offset', 'accounts', 'streams', 'consumer', 'config', 'raft', 'all']},
    {archive: ['leader', 'stream-leader']},
  ]

  async run() {
    const {args, flags} = await this.parse(ServerRequestJetstream)
    const {account, accounts, streams, consumer, config, raft, all} = flags
    const options = {
      account,
      accounts: accounts || all,
      streams: streams || all,
      consumer: consumer || all,
      config: config || all,
      raft: raft || all,
      stream_leader_only: flags['stream-leader'],
    }

    await this.request('JSZ', flags, {
      ...args,
      options,
      wanted: flags.leader ? isMetaLeader : undefined,
    })
  }
}

/**
 * Whether a response is from the meta leader. The option of JSZ for this is not used, because all
 * other servers would not respond, and appear to be missing.
 */
function isMetaLeader({server, data}: ServerResponse): boolean {
  const {disabled, meta_cluster} = fitToModel(data, {
    disabled: false,
    meta_cluster: {leader: server.name},
  })
  return !disabled && meta_cluster.leader === server.name
}
