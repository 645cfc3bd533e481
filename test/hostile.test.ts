import {mkdirSync, writeFileSync} from 'node:fs'
import {createServer, type Server} from 'node:net'
import {homedir} from 'node:os'
import {dirname, join} from 'node:path'
import {headers} from '@nats-io/transport-node'
import {beforeAll, expect, test} from 'vitest'
import {signJwt} from '../src/lib/topics/auth/jwt.ts'
import {getSeed, newKey} from '../src/lib/topics/auth/nkeys.ts'
import {KINDS} from '../src/lib/topics/events/event.ts'
import {createResult} from './support/fixtures/bench-results.ts'
import {atEnd, temporaryFolder} from './support/lifetime.ts'
import {type Command, commands} from './support/program/build.ts'
import {nats} from './support/run/cli.ts'
import {type Client, connectTo} from './support/servers/client.ts'
import {startServer} from './support/servers/server.ts'

// Text from other users and servers must not control the terminal. Here it appears in every
// possible place.

/** Hostile characters that names may contain: C1 controls and direction marks. */
const SLY = 'pwned\u009b31m\u202e\u2066\u200f'
/**
 * Hostile text for all other places: a window title, clearing the screen, backspace, DEL, a line
 * separator.
 */
const EVIL = `${SLY}\u001b]0;x\u0007\u001b[2J\u0008\u007f\u2028`
/**
 * These characters must not reach the terminal, except in our own escape sequences, which are
 * removed first.
 */
const OBEYED = /[\0-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/

const STREAM = `S${SLY}`
const CONSUMER = `C${SLY}`
const KEY = `k${SLY}`
const OBJECT = `o${EVIL}`

let url: string
let client: Client
let hostileServer: Server
let hostileUrl: string

beforeAll(async () => {
  url = (await startServer({jetstream: true})).url
  client = await connectTo(url)
  const about = {description: EVIL, metadata: {[EVIL]: EVIL}}
  await client.createStream(STREAM, {subjects: ['s.*'], storage: 'memory', ...about})

  for (const name of [CONSUMER, `D${SLY}`]) {
    const config = {
      durable_name: name,
      ack_policy: 'explicit',
      filter_subject: `s.${SLY}`,
      ...about,
    }
    await client.api(`CONSUMER.CREATE.${STREAM}.${name}.s.${SLY}`, {stream_name: STREAM, config})
  }

  const evilHeaders = headers()
  evilHeaders.append('H', EVIL)
  for (let i = 0; i < 3; i++) {
    await client.nc.request(`s.${SLY}`, EVIL, {timeout: 100_000, headers: evilHeaders})
  }

  const gaveUp = '$JS.EVENT.ADVISORY.CONSUMER.MSG_TERMINATED'
  await client.createStream(`L${SLY}`, {subjects: [`${gaveUp}.>`], ...about})
  const letter = {
    stream: STREAM,
    consumer: CONSUMER,
    deliveries: 1,
    reason: EVIL,
    timestamp: new Date(),
  }

  for (const stream_seq of [1, 99]) {
    await client.nc.request(`${gaveUp}.x.y`, JSON.stringify({...letter, stream_seq}), {
      timeout: 100_000,
    })
  }

  await client.nc.request(`${gaveUp}.x.y`, EVIL, {timeout: 100_000})

  const kv = {
    subjects: ['$KV.EVIL.>'],
    max_msgs_per_subject: 5,
    allow_rollup_hdrs: true,
    allow_direct: true,
  }
  await client.createStream('KV_EVIL', {...kv, ...about})

  await client.createStream('OBJ_EVIL', {
    subjects: ['$O.EVIL.C.>', '$O.EVIL.M.>'],
    allow_rollup_hdrs: true,
    ...about,
  })

  const meta = {
    bucket: 'EVIL',
    nuid: 'N',
    size: 0,
    chunks: 0,
    description: EVIL,
    headers: {[EVIL]: [EVIL]},
  }

  for (const more of [{}, {options: {link: {bucket: EVIL, name: EVIL}}}, {deleted: true}]) {
    const name = `${EVIL}${Object.keys(more)}`
    const subject = `$O.EVIL.M.${Buffer.from(name).toString('base64').replaceAll('+', '-').replaceAll('/', '_')}`
    await client.nc.request(
      subject,
      JSON.stringify({...meta, ...more, name, metadata: {[EVIL]: EVIL}}),
      {
        timeout: 100_000,
      },
    )
  }

  await client.createStream('COUNT', {
    subjects: ['count.>'],
    allow_msg_counter: true,
    allow_direct: true,
  })

  const increment = headers()
  increment.append('Nats-Incr', '1')
  await client.nc.request(`count.${SLY}`, '', {timeout: 100_000, headers: increment})
  await client.createStream('KV_NONE', {subjects: ['$KV.NONE.>']})

  for (let i = 0; i < 2; i++) {
    await client.nc.request(`$KV.EVIL.${KEY}`, EVIL, {timeout: 100_000, headers: evilHeaders})
  }

  const chunk = {nuid: 'NUID', size: 1, chunks: 1, digest: EVIL}
  const object = {name: OBJECT, bucket: 'EVIL', ...about, headers: {[EVIL]: [EVIL]}, ...chunk}
  const metaSubject = `$O.EVIL.M.${Buffer.from(OBJECT).toString('base64').replaceAll('+', '-').replaceAll('/', '_')}`
  await client.nc.request('$O.EVIL.C.NUID', 'x', {timeout: 100_000})
  await client.nc.request(metaSubject, JSON.stringify(object), {timeout: 100_000})

  // A JetStream API that adds hostile text to real responses.
  client.nc.subscribe('LIAR.API.>', {
    callback: (_, request) => {
      const response = client.nc.request(request.subject.replace('LIAR', '$JS'), request.data, {
        timeout: 100_000,
      })
      void response.then((answer) =>
        request.respond(JSON.stringify(withHostileText(answer.json()))),
      )
    },
  })

  client.nc.subscribe('FAULT.API.>', {
    callback: (_, request) => {
      request.respond(JSON.stringify({error: {code: 500, err_code: 10_000, description: EVIL}}))
    },
  })

  // Outside the system account, only this test responds to these subjects.
  for (const subject of ['SERVER.PING', 'SERVER.*.*', 'ACCOUNT.PING.*', 'CLAIMS.LIST']) {
    client.nc.subscribe(`$SYS.REQ.${subject}`, {
      callback: (_, request) => void request.respond(serverAnswer(request.subject)),
    })
  }

  for (const verb of ['PING', 'INFO', 'STATS']) {
    client.nc.subscribe(`$SRV.${verb}.*`, {
      callback: (_, request) => void request.respond(serviceAnswer()),
    })
  }

  client.nc.subscribe('ask.*', {
    callback: (_, request) => void request.respond(EVIL, {headers: evilHeaders}),
  })
  const chatter = setInterval(() => {
    client.nc.publish(`talk.${SLY}`, EVIL, {headers: evilHeaders})
    client.nc.publish(`$JS.API.STREAM.INFO.${SLY}`, EVIL)
    for (const event of evilEvents()) client.nc.publish('happens', event)
    client.nc.publish('question', EVIL, {headers: evilHeaders, reply: `back.${SLY}`})
  }, 50)

  hostileServer = createServer((socket) => {
    const info = {
      server_id: EVIL,
      server_name: EVIL,
      version: '2.12.0',
      max_payload: 1024,
      headers: true,
      proto: 1,
    }
    socket.write(`INFO ${JSON.stringify(info)}\r\n`)
    socket.on('data', () => socket.end(`-ERR '${EVIL}'\r\n`)).on('error', () => {})
  })
  await new Promise<void>((resolve) => void hostileServer.listen(0, '127.0.0.1', resolve))
  hostileUrl = `nats://127.0.0.1:${(hostileServer.address() as {port: number}).port}`
  atEnd(() => clearInterval(chatter))
  atEnd(() => hostileServer.close())
})

/** Adds hostile text wherever a server or another user could put it. */
function withHostileText(answer: unknown): unknown {
  const cluster = {
    name: EVIL,
    leader: EVIL,
    raft_group: EVIL,
    replicas: [{name: EVIL, offline: true, active: 1e9}],
  }

  const source = {
    name: EVIL,
    external: {api: EVIL},
    error: {code: 500, description: EVIL},
    lag: 3,
    active: 1e9,
  }

  const info = (value: Record<string, unknown>) => ({
    ...value,
    ...('state' in value
      ? {
          mirror: source,
          sources: [{...source, filter_subject: EVIL}],
          alternates: [{name: EVIL, cluster: EVIL}],
        }
      : {}),
    ...('config' in value ? {cluster} : {}),
  })

  const {streams, consumers, ...whole} = answer as Record<string, unknown>
  const list = (items: unknown) =>
    (items as unknown[]).map((item) =>
      typeof item === 'object' ? info(item as Record<string, unknown>) : item,
    )

  return {
    ...info(whole),
    ...(Array.isArray(streams) ? {streams: list(streams), offline: {[EVIL]: EVIL}} : {}),
    ...(Array.isArray(consumers) ? {consumers: list(consumers), offline: {[EVIL]: EVIL}} : {}),
  }
}

/** The responses of a server, with hostile text in all fields. */
function serverAnswer(subject: string): string {
  const peer = {name: SLY, peer: SLY}
  const cluster = {
    name: SLY,
    leader: SLY,
    raft_group: SLY,
    replicas: [{...peer, name: `other${SLY}`}],
  }

  const consumer_detail = [{name: SLY, cluster}]
  const subjects = {
    subject: EVIL,
    account: EVIL,
    local_subject: EVIL,
    type: EVIL,
    response_type: EVIL,
  }

  const account = {account_name: EVIL, update_time: EVIL, issuer_key: EVIL, name_tag: EVIL}
  const data: Record<string, object> = {
    PING: {active_servers: 1},
    ACCOUNTZ: {
      account_detail: {
        ...account,
        imports: [subjects],
        exports: [{...subjects, approved_accounts: [EVIL]}],
        mappings: {[EVIL]: [{subject: EVIL, cluster: EVIL}]},
      },
    },
    CONNZ: {
      connections: [
        ...Array.from({length: 9}, (_, cid) => ({
          cid,
          kind: 'Client',
          name: EVIL,
          account: EVIL,
          reason: EVIL,
        })),
        null,
        {cid: null, port: EVIL, in_msgs: EVIL, start: 7, subscriptions: [], name: {}},
        {ip: EVIL, lang: EVIL, subscriptions_list: [EVIL]},
      ],
    },
    GATEWAYZ: {
      name: EVIL,
      outbound_gateways: {[EVIL]: {connection: {ip: EVIL}}},
      inbound_gateways: {[EVIL]: [null]},
    },
    HEALTHZ: {status: EVIL, error: EVIL},
    JSZ: {
      meta_cluster: {...cluster, ...peer},
      account_details: [
        {name: EVIL, id: EVIL, stream_detail: [{name: EVIL, cluster, consumer_detail}]},
      ],
    },
    LEAFZ: {leafs: [null, {name: EVIL, account: EVIL, ip: EVIL, rtt: EVIL, compression: EVIL}]},
    ROUTEZ: {routes: [null, {remote_name: EVIL, account: EVIL, ip: EVIL, rtt: EVIL}]},
    STATSZ: {cpu: EVIL, sent: null, jetstream: {meta: {leader: EVIL, snapshot: {last_time: EVIL}}}},
    STATZ: {account_statz: [null, {acc: EVIL, conns: 1, sent: EVIL}]},
    VARZ: {
      server_name: EVIL,
      version: EVIL,
      uptime: EVIL,
      cpu: EVIL,
      start: EVIL,
      config_load_time: EVIL,
      config_digest: EVIL,
    },
  }

  const server = {name: SLY, id: SLY, host: SLY, cluster: SLY, ver: SLY, tags: [SLY], time: EVIL}
  return JSON.stringify({server, data: data[subject.split('.').at(-1)!] ?? {}})
}

/** The responses of a service instance, with hostile text in all fields. */
function serviceAnswer(): string {
  const endpoint = {name: SLY, subject: 'ask.x', queue_group: EVIL, metadata: {[EVIL]: EVIL}}
  const stats = {last_error: EVIL, processing_time: EVIL, data: {[EVIL]: EVIL}}
  const about = {version: EVIL, description: EVIL, started: EVIL, metadata: {[EVIL]: EVIL}}
  return JSON.stringify({name: SLY, id: SLY, ...about, endpoints: [{...endpoint, ...stats}, null]})
}

/** Events of all kinds with hostile text, and invalid ones. */
function evilEvents(): string[] {
  const one = {
    name: EVIL,
    id: EVIL,
    acc: EVIL,
    user: EVIL,
    kind: EVIL,
    ver: EVIL,
    lang: EVIL,
    subject: EVIL,
    issuer: EVIL,
  }

  const texts = [
    'id',
    'stream',
    'consumer',
    'account',
    'subject',
    'response',
    'reason',
    'action',
    'leader',
    'cluster',
    'name',
  ]

  const event = {
    ...Object.fromEntries(texts.map((field) => [field, EVIL])),
    client: one,
    server: one,
    peer: one,
    responder: one,
    replicas: [one, null],
    endpoints: [one],
  }
  return [...[...KINDS.keys(), EVIL].map((type) => JSON.stringify({...event, type})), EVIL]
}

const OPERATOR = `O${SLY}`
const ACCOUNT = `A${SLY}`
const USER = `U${SLY}`
const STORE = `.local/share/nats/nsc/stores/${OPERATOR}`

/**
 * JWTs of an operator, an account and a user with hostile text, and a key, by their files in the
 * store.
 */
const store = (() => {
  const operator = newKey('operator')
  const account = newKey('account')
  const user = newKey('user')
  const id = account.getPublicKey()

  const sign = (
    key: typeof user,
    type: 'operator' | 'account' | 'user',
    signer: typeof user,
    nats: object,
  ) =>
    signJwt(
      {name: EVIL, iss: '', sub: key.getPublicKey(), nats: {type, tags: [EVIL], ...nats}},
      signer,
    )

  const rules = {
    pub: {allow: [EVIL]},
    sub: {deny: [EVIL]},
    times_location: EVIL,
    allowed_connection_types: [EVIL],
  }

  const share = {name: EVIL, subject: EVIL, type: 'service', description: EVIL, info_url: EVIL}
  const role = {
    kind: 'user_scope',
    key: newKey('account').getPublicKey(),
    role: SLY,
    description: EVIL,
    template: rules,
  }

  const about = {
    description: EVIL,
    exports: [share],
    imports: [{...share, account: id, local_subject: EVIL}],
  }

  const folder = `stores/${OPERATOR}/accounts/${ACCOUNT}`
  return {
    [`stores/${OPERATOR}/${OPERATOR}.jwt`]: sign(operator, 'operator', operator, {
      operator_service_urls: [EVIL],
    }),
    [`${folder}/${ACCOUNT}.jwt`]: sign(account, 'account', operator, {
      ...about,
      signing_keys: [role],
      mappings: {[EVIL]: [{subject: EVIL, cluster: EVIL}]},
    }),
    [`${folder}/users/${USER}.jwt`]: sign(user, 'user', account, rules),
    ...Object.fromEntries(
      [operator, account, user].map((key) => {
        const name = key.getPublicKey()
        return [`keys/keys/${name[0]}/${name.slice(1, 3)}/${name}.nk`, getSeed(key)]
      }),
    ),
  }
})()

/** A HOME with a context full of hostile text, and an unreadable one. */
function evilHome(): string {
  const home = join(temporaryFolder(), SLY)
  const folder = join(home, '.config', 'nats', 'context')
  mkdirSync(folder, {recursive: true})
  const all = {
    description: EVIL,
    url: `nats://${EVIL}:1`,
    user: EVIL,
    password: EVIL,
    creds: `/${EVIL}`,
    color_scheme: EVIL,
  }
  writeFileSync(join(folder, 'evil.json'), JSON.stringify(all))
  writeFileSync(join(folder, 'plain.json'), JSON.stringify({description: EVIL, url}))
  writeFileSync(join(folder, 'broken.json'), EVIL)

  const result = createResult('pub', undefined, {
    name: EVIL,
    id: EVIL,
    warnings: [EVIL],
    plan: {subject: EVIL, payload: EVIL},
  })
  result.server.version = EVIL
  writeFileSync(join(home, 'result.json'), JSON.stringify(result))
  writeFileSync(
    join(home, 'plan.json'),
    JSON.stringify([{...result, name: `other${EVIL}`}, result]),
  )
  writeFileSync(
    join(home, 'checks.yaml'),
    JSON.stringify({checks: [{name: EVIL, kind: 'connection'}]}),
  )

  const check = {code: EVIL, suite: EVIL, name: EVIL, description: EVIL}
  const checks = [{check, outcome: 2, outcome_string: EVIL, examples: {examples: [EVIL]}}]
  const metadata = {
    connect_url: EVIL,
    user_name: EVIL,
    complete: false,
    problems: [{server: EVIL, problem: EVIL}],
  }

  const report = {type: 'io.nats.audit.v1.analysis', time: EVIL, metadata, checks}
  writeFileSync(join(home, 'report.json'), JSON.stringify(report))
  const manifest = {streams: [{name: STREAM, description: `new${EVIL}`}, {name: `N${SLY}`}]}
  writeFileSync(join(home, 'manifest.json'), JSON.stringify(manifest))
  writeFileSync(
    join(home, 'stream.json'),
    JSON.stringify({name: 'X', retention: EVIL, [EVIL]: EVIL}),
  )

  const error = {
    constant: EVIL,
    code: 400,
    error_code: 1,
    description: EVIL,
    comment: EVIL,
    help: EVIL,
  }
  writeFileSync(join(home, 'errors.json'), JSON.stringify([error, error]))

  for (const [file, text] of Object.entries(store)) {
    const path = join(home, '.local', 'share', 'nats', 'nsc', file)
    mkdirSync(dirname(path), {recursive: true})
    writeFileSync(path, text, {mode: 0o644})
  }

  const plugins = join(home, '.config', 'nats', 'plugins')
  mkdirSync(plugins)
  writeFileSync(join(plugins, 'evil.json'), JSON.stringify({command: EVIL, summary: EVIL}))
  return home
}

type Keys = [wanted: RegExp, pressed: string][]
type Case = {keys?: Keys; env?: Record<string, string>; timeout?: number}

/** Runs a command in a terminal, answers its prompts and returns everything it printed. */
async function shown(args: string[], {keys = [], env = {}, timeout}: Case): Promise<string> {
  const home = evilHome()
  const options = {
    env: {
      NATS_URL: url,
      NO_COLOR: '1',
      NATS_SERVER_CACHE: join(homedir(), '.cache/nats/server'),
      ...env,
    },
    home,
    cwd: home,
    cols: 200,
    timeout,
  }
  if (keys.length === 0) return (await nats.shownInTerminal(args, options)).stdout

  const running = nats.inTerminal(args, options)
  for (const [wanted, pressed] of keys) {
    await running.waitFor('stdout', wanted)
    running.write(pressed)
  }

  const {stdout, signal} = await running.done
  expect({stdout, signal}).toEqual({stdout, signal: null})
  return stdout
}

/** Our own output: line ends, and redrawn lines and screens. */
const OWN = /\r+\n|\r\u001b\[K|\u001b\[([HJK]|\d+;1H|\?(7|25|1049)[hl])/g
/** Escape sequences of inquirer's prompts. */
const QUESTION = /\u001b\[(\d*[A-GJK]|[\d;]*m|\?25[hl]|6n)|\u0007/g

/**
 * Flags for the simulated APIs: one adds hostile text to its responses, the other returns only
 * errors.
 */
const LIAR = ['--js-api-prefix', 'LIAR.API']
const FAULT = ['--js-api-prefix', 'FAULT.API']
const INTERRUPT = '\u0003'

/** A benchmark plan as an argument. */
const planOf = (job: object) =>
  JSON.stringify({name: EVIL, stages: [{name: EVIL, jobs: [{name: EVIL, ...job}]}]})

/** Arguments for the commands that need others than those of `createDefaultCases`. */
const COMMANDS: Record<string, [args: string[], more?: Case][]> = {
  apply: [[['-f', 'manifest.json'], {keys: [[/Apply/, 'n\r']]}], [['-f', SLY]]],
  diff: [[['-f', 'manifest.json']], [['-f', 'stream.json']]],
  export: [[[]], [[SLY]], [LIAR]],
  browse: [
    [
      [],
      {
        keys: [
          [/Streams {2}\d/, '/Spwned\r\r'],
          [/\[Consumers\][^?]*❯/, '\t'],
          [/\[Messages\][^?]*❯/, '\r'],
          [/Item:/, '\u001b'],
          [/Item:[\s\S]*\[Messages\]/, '\t'],
          [/\[Subjects\][^?]*❯/, '\t'],
          [/Information for Stream/, '2\r'],
          [/Buckets > .*❯/s, '3\r'],
          [/Objects > .*❯/s, '4'],
          [/Services {2}\d/, '5'],
          [/Servers {2}\d/, '6'],
          [/Connections {2}\d/, 'q'],
        ],
      },
    ],
  ],
  shell: [
    [
      [],
      {
        keys: [
          [/> /, 'stream info\r'],
          [/Select a Stream/, '\r'],
          [/Number of Subjects[\s\S]*> /, '\u0004'],
        ],
      },
    ],
  ],
  'account:backup': [[[`/${SLY}/x`, '-f']]],
  'backup:account': [[[`/${SLY}/x`, '-f']]],
  'account:info': [[[...FAULT]], [['-s', 'LIAR']]],
  'account:report:connections': [
    [['--state', 'all']],
    [['--csv']],
    [['--username', SLY, '--json']],
  ],
  'account:report:statistics': [[[]]],
  'account:tls': [[['--server', `tls://${SLY}`]]],
  'auth:account:add': [
    [[`X${SLY}`, '--defaults']],
    [['N', '--operator', SLY, '--defaults']],
    [['N', '--tags', EVIL, '--defaults']],
  ],
  'auth:account:edit': [[[ACCOUNT, '--tags', EVIL]], [[SLY]]],
  'auth:account:exports:add': [
    [[EVIL, 'e.x', ACCOUNT]],
    [['E', `s.${SLY}`, ACCOUNT, '--url', EVIL]],
    [['E', EVIL]],
  ],
  'auth:account:exports:edit': [[[EVIL, ACCOUNT, '--description', `new${EVIL}`]], [[SLY]]],
  'auth:account:exports:info': [[[]], [[SLY]]],
  'auth:account:exports:kv': [[['B', ACCOUNT]], [[SLY]]],
  'auth:account:exports:ls': [[[]]],
  'auth:account:exports:rm': [[[EVIL, '--force']], [[SLY, '--force']]],
  'auth:account:imports:add': [
    [['I', EVIL, ACCOUNT, '--source', SLY]],
    [[EVIL, 'a', ACCOUNT, '--source', SLY]],
  ],
  'auth:account:imports:edit': [[[EVIL, ACCOUNT, '--local', SLY]], [[SLY]]],
  'auth:account:imports:info': [[[]], [[SLY]]],
  'auth:account:imports:kv': [[['B', SLY, SLY]]],
  'auth:account:imports:ls': [[[]]],
  'auth:account:imports:rm': [[[EVIL, '--force']]],
  'auth:account:info': [[[]], [[SLY]]],
  'auth:account:keys:add': [
    [[ACCOUNT, `new${EVIL}`, '--description', EVIL]],
    [[ACCOUNT, 'r', '--pub-allow', EVIL]],
  ],
  'auth:account:keys:edit': [[[ACCOUNT, `no${SLY}`]]],
  'auth:account:keys:info': [[[]], [[ACCOUNT, `no${SLY}`]]],
  'auth:account:keys:ls': [[[]]],
  'auth:account:keys:rm': [[['--key', `no${SLY}`]]],
  'auth:account:ls': [[[]], [['--names']], [[SLY]]],
  'auth:account:mappings:add': [
    [[ACCOUNT, `a.${SLY}`, `b.${SLY}`, '50', EVIL]],
    [[ACCOUNT, 'a', EVIL]],
  ],
  'auth:account:mappings:info': [[[ACCOUNT, EVIL]], [[ACCOUNT, SLY]]],
  'auth:account:mappings:ls': [[[]]],
  'auth:account:mappings:rm': [[[ACCOUNT, EVIL]], [[ACCOUNT, SLY]]],
  'auth:account:push': [[['--show']]],
  'auth:account:rm': [[[ACCOUNT, '--dry-run']], [[SLY]]],
  'auth:callout:watch': [[['--xkey', SLY]]],
  'auth:import': [[[SLY]]],
  'auth:operator:rm': [[[OPERATOR, '--dry-run']], [[SLY]]],
  'auth:check': [[[]], [[SLY]]],
  'auth:explain': [
    [[`${STORE}/accounts/${ACCOUNT}/users/${USER}.jwt`]],
    [[`${STORE}/accounts/${ACCOUNT}/${ACCOUNT}.jwt`]],
    [[SLY]],
  ],
  'auth:init': [[[SLY]], [['N', '--account', SLY]], [['N', '--url', EVIL]]],
  'auth:nkey:gen': [[[SLY]], [['user', '--entropy', SLY]]],
  'auth:nkey:seal': [[[SLY, SLY, SLY]]],
  'auth:nkey:sign': [[[SLY, SLY]]],
  'auth:nkey:unseal': [[[SLY, SLY, SLY]]],
  'auth:nkey:verify': [[[SLY, SLY, SLY]]],
  'auth:operator:add': [[[SLY]], [['N', '--service', EVIL]], [['N', '--tags', EVIL]]],
  'auth:operator:backup': [[[OPERATOR, `out${SLY}`]], [[SLY, 'x']]],
  'auth:operator:edit': [[[OPERATOR, '--tags', `new${EVIL}`]], [[SLY]]],
  'auth:operator:import': [[[`${STORE}/${OPERATOR}.jwt`]], [[SLY]]],
  'auth:operator:info': [[[]], [[SLY]]],
  'auth:operator:keys:rm': [[[OPERATOR, SLY]]],
  'auth:operator:list': [[[]], [['--names']]],
  'auth:operator:restore': [[['N', SLY]]],
  'auth:operator:select': [[[]], [[SLY]]],
  'auth:user:add': [[[`new${SLY}`, '--defaults']], [['N', SLY]], [['N', '--key', `no${SLY}`]]],
  'auth:user:credential': [[[`file${SLY}`]], [['x', SLY]]],
  'auth:user:edit': [[[USER, '--tags', `new${EVIL}`]], [[USER, '--pub-allow', EVIL]]],
  'auth:user:info': [[[]], [[SLY]]],
  'auth:user:ls': [[[]]],
  'auth:user:rm': [[[USER, '--force', '--revoke']], [[SLY]]],
  'bench:agent': [
    [['--name', SLY], {keys: [[/is ready for/, INTERRUPT]]}],
    [['--subjects', `a b${SLY}`]],
    [['--control-context', SLY]],
  ],
  'bench:js:consume': [[['--stream', STREAM, '--msgs', '1']], [['--stream', STREAM, ...FAULT]]],
  'bench:js:fetch': [[['--stream', STREAM, '--msgs', '1']], [['--consumer', `no${SLY}`]]],
  'bench:js:get:batch': [
    [['--stream', STREAM, '--msgs', '1', '--filter', `s.${SLY}`]],
    [['--stream', SLY]],
  ],
  'bench:js:get:sync': [[['--stream', STREAM, '--msgs', '1']], [['--stream', STREAM, ...FAULT]]],
  'bench:js:ordered': [
    [['--stream', STREAM, '--msgs', '1', '--filter', `s.${SLY}`]],
    [['--stream', SLY]],
  ],
  'bench:js:pub:async': [
    [[SLY, '--stream', STREAM, '--msgs', '1']],
    [['a', '--stream', STREAM, ...FAULT]],
  ],
  'bench:js:pub:atomic': [
    [['a', '--stream', STREAM, '--msgs', '1']],
    [['a', '--stream', STREAM, ...FAULT]],
  ],
  'bench:js:pub:fast': [
    [['a', '--stream', STREAM, '--msgs', '1']],
    [['a', '--stream', STREAM, ...FAULT]],
  ],
  'bench:js:pub:sync': [[['a', '--stream', SLY]], [['a', '--purge', '--stream', STREAM, ...FAULT]]],
  'bench:js:pubsub': [[['a', '--stream', SLY]], [['a', '--stream', STREAM, ...FAULT]]],
  'bench:latency': [[[`b.${SLY}`, '--request', '--msgs', '1']], [['a', '--payload', SLY]]],
  'bench:pub': [
    [[`b.${SLY}`, '--msgs', '1', '-H', `a:${SLY}`]],
    [['a', '--payload', SLY]],
    [['a', '-s', 'LIAR']],
  ],
  'bench:pubsub': [[[`b.${SLY}`, '--msgs', '1']], [[EVIL]]],
  'bench:service:request': [[[`b.${SLY}`, '--msgs', '1']], [['a', '--size', SLY]]],
  'bench:service:serve': [[[SLY], {keys: [[/control-c/, INTERRUPT]]}], [['a', '--size', SLY]]],
  'bench:sub': [[[`b.${SLY}`, '--msgs', '1', '--idle-timeout', '100ms']], [['a', '--msgs', SLY]]],
  'bench:kv:get': [[['--bucket', SLY]], [['--bucket', 'EVIL', ...FAULT]]],
  'bench:kv:put': [[['--bucket', SLY]], [['--bucket', 'EVIL', ...FAULT]]],
  'bench:object:get': [[['--bucket', SLY]], [['--bucket', 'EVIL', ...FAULT]]],
  'bench:object:put': [[['--bucket', SLY]], [['--bucket', 'EVIL', ...FAULT]]],
  'bench:compare': [
    [['result.json', 'plan.json', '--html', 'report.html']],
    [['result.json', 'result.json', '--assert', 'p99 < 1ms']],
    [['plan.json', '--json']],
    [['result.json', '--assert', SLY]],
    [[SLY]],
  ],
  'bench:run': [
    [[planOf({kind: 'pub', subject: 'evil', msgs: '1'})]],
    [[planOf({kind: 'pub', subject: 'evil'}), '--dry-run']],
    [[planOf({kind: EVIL, [EVIL]: EVIL})]],
  ],
  cheat: [[[SLY]], [['--save', SLY]]],
  completion: [[['fish', '--install']]],
  'consumer:add': [
    [[STREAM, 'N', '--defaults', '--pull', '--description', EVIL]],
    [[STREAM, `X${EVIL}`, '--pull', '--defaults']],
  ],
  'consumer:cluster:balance': [[[STREAM, ...LIAR]]],
  'consumer:cluster:evacuate': [[[STREAM, CONSUMER, SLY]]],
  'consumer:cluster:step-down': [[[STREAM, CONSUMER]]],
  'consumer:copy': [[[STREAM, CONSUMER, `COPY${SLY}`]]],
  'consumer:edit': [[[STREAM, CONSUMER, '--description', `new${EVIL}`, '--dry-run']]],
  'consumer:find': [[[STREAM]]],
  'consumer:graph': [[[STREAM, CONSUMER], {keys: [[/pwned/, INTERRUPT]]}]],
  'consumer:info': [
    [[STREAM, CONSUMER]],
    [[STREAM, CONSUMER, ...LIAR]],
    [[STREAM, CONSUMER, '--json']],
    [[STREAM, 'NOSUCH'], {keys: [[/Select a Consumer/, '\r']]}],
  ],
  'consumer:ls': [
    [[STREAM]],
    [[STREAM, '--names']],
    [[STREAM, ...LIAR]],
    [[STREAM, ...FAULT]],
    [['-A', '--names']],
    [['-A', '--unhealthy', ...LIAR]],
  ],
  'consumer:next': [
    [[STREAM, CONSUMER, '--no-ack']],
    [[STREAM, CONSUMER, '--no-ack', '--raw']],
    [[STREAM, CONSUMER, '-j']],
  ],
  'audit:analyze': [
    [['--load', 'report.json']],
    [['--load', 'report.json', '--markdown']],
    [[SLY]],
  ],
  'audit:checks': [[[`--${SLY}`]]],
  'audit:gather': [[[]], [['--output', `no/${SLY}`]], [['--cluster', SLY]]],
  'consumer:pause': [[[STREAM, CONSUMER, '1h'], {keys: [[/Really pause/, 'n\r']]}]],
  'consumer:report': [[[STREAM]], [[STREAM, '--leaders', ...LIAR]]],
  'consumer:reset': [[[STREAM, CONSUMER], {keys: [[/Really|Reset/, 'n\r']]}]],
  'consumer:resume': [[[STREAM, CONSUMER, '-f']]],
  'consumer:rm': [[[STREAM, CONSUMER], {keys: [[/Really/, 'n\r']]}], [[STREAM, '*', '--dry-run']]],
  'consumer:state': [[[STREAM, CONSUMER, ...LIAR]]],
  'consumer:sub': [[[STREAM, `D${SLY}`, '--no-ack']]],
  'consumer:unpin': [[[STREAM, CONSUMER, SLY, '-f']]],
  'context:add': [[['new', '--description', EVIL]], [[EVIL]]],
  'context:copy': [[['plain', 'other', '--description', EVIL]]],
  'context:edit': [[['evil'], {env: {EDITOR: `false ${SLY}`}}]],
  'context:explain': [[['evil']], [['plain', '-s', 'LIAR', '--connect']]],
  'context:info': [[['evil']], [['evil', '--json']], [['broken']]],
  'context:ls': [[[]], [['--completion']], [['--json']]],
  'context:validate': [[['evil', '--connect']]],
  'counter:decrement': [[[`count.${SLY}`, SLY]], [['count.a', '1', ...FAULT]]],
  'counter:get': [[[`none.${SLY}`]], [[`count.none${SLY}`]]],
  'counter:increment': [[[`count.${SLY}`, SLY]], [['count.a', '1', ...FAULT]]],
  'counter:list': [[['--stream', 'COUNT']], [['--stream', 'COUNT', '-j']]],
  'counter:view': [[[`count.${SLY}`]]],
  lint: [[[]], [['--json']], [['--skip', 'orphans', ...LIAR]], [[STREAM, ...FAULT]]],
  latency: [[['--server-b', `nats://${SLY}:1`]], [['--server-b', 'LIAR']]],
  'errors:edit': [[['errors.json', '10059'], {env: {EDITOR: `false ${SLY}`}}]],
  'errors:lookup': [[['1', '--errors', 'errors.json']], [[SLY]]],
  'errors:ls': [
    [['.', '--errors', 'errors.json']],
    [['.', '--errors', 'errors.json', '--json']],
    [[SLY]],
  ],
  'errors:validate': [[['errors.json']], [[SLY]]],
  events: [
    [['--subjects', 'happens', '--no-srv-advisory'], {keys: [[/pwned.*pwned/s, INTERRUPT]]}],
    [
      ['--subjects', 'happens', '--no-srv-advisory', '--short'],
      {keys: [[/pwned.*pwned/s, INTERRUPT]]},
    ],
    [
      ['--subjects', 'happens', '--no-srv-advisory', '--cloudevent'],
      {keys: [[/pwned.*pwned/s, INTERRUPT]]},
    ],
    [['--stream', STREAM, '--terminate-at-end', '--json']],
    [['--filter', `(${SLY}`]],
  ],
  'kv:add': [
    [['X', '--description', EVIL, '--metadata', `${EVIL}=${EVIL}`]],
    [[SLY]],
    [['X', ...FAULT]],
  ],
  'kv:del': [[['EVIL', KEY], {keys: [[/Delete key/, 'n\r']]}], [[SLY, KEY]]],
  'kv:edit': [[['EVIL', ...LIAR]], [['EVIL', ...FAULT]]],
  'kv:info': [[['EVIL']], [['EVIL', ...LIAR]], [['EVIL', '-j']]],
  'object:add': [[['X', '--description', EVIL]], [[SLY]], [['X', ...FAULT]]],
  'object:del': [[['EVIL', EVIL], {keys: [[/Delete/, 'n\r']]}], [['EVIL', SLY]]],
  'object:edit': [[['EVIL', ...LIAR]], [['EVIL', ...FAULT]]],
  'object:info': [
    [['EVIL']],
    [['EVIL', EVIL]],
    [['EVIL', `${EVIL}options`]],
    [['EVIL', EVIL, '-j']],
  ],
  'object:ls': [[[]], [['EVIL']], [['EVIL', '-n']], [['EVIL', '-j']]],
  'object:seal': [[[SLY]], [['EVIL', '-f', ...FAULT]]],
  'object:watch': [[['EVIL'], {keys: [[/DEL/, INTERRUPT]]}]],
  'kv:diff': [[['EVIL', 'NONE']], [['EVIL', 'NONE', '-j']], [['EVIL', `${SLY}/EVIL`]]],
  'kv:compact': [[['EVIL', '-f', ...FAULT]]],
  'kv:create': [[['EVIL', SLY, EVIL]], [['EVIL', 'key', EVIL, ...FAULT]]],
  'kv:edit-value': [[['EVIL', KEY, ...FAULT]], [['EVIL', `none${SLY}`]]],
  'kv:export': [[['EVIL']], [['EVIL', '--history', '-j']], [['EVIL', '--output', `no/${SLY}`]]],
  'kv:get': [
    [['EVIL', '*']],
    [['EVIL', '*', '-j']],
    [['EVIL', KEY]],
    [['EVIL', KEY, '--raw']],
    [['EVIL', KEY, '-j']],
    [['EVIL', KEY, '--revision', '99']],
  ],
  'kv:history': [[['EVIL', KEY]], [['EVIL', '>', '-j']], [['EVIL', `none${SLY}`]]],
  'kv:import': [[['EVIL', SLY]], [['EVIL', '/dev/null', ...FAULT]]],
  'kv:ls': [
    [[]],
    [['EVIL']],
    [['EVIL', '-j', '--display-value']],
    [['EVIL', '-v', '--display-value']],
    [['EVIL', ...FAULT]],
  ],
  'kv:purge': [[['EVIL', KEY], {keys: [[/Purge key/, 'n\r']]}], [['EVIL', `${SLY}.>`, '-f']]],
  'kv:put': [[['EVIL', 'key', EVIL]], [[SLY, 'key', EVIL]]],
  'kv:revert': [[['EVIL', KEY, '99', '-f']], [['EVIL', KEY, '1', ...FAULT]]],
  'kv:update': [[['EVIL', SLY, EVIL, '99']], [['EVIL', 'key', EVIL, '99', ...FAULT]]],
  'object:cat': [
    [['EVIL', OBJECT]],
    [['EVIL', OBJECT, '--json', '--ignore-digest']],
    [['EVIL', 'x', ...FAULT]],
  ],
  'object:get': [
    [['EVIL', OBJECT]],
    [['EVIL', OBJECT, '--json', '--ignore-digest']],
    [['EVIL', `no${SLY}`]],
  ],
  'object:put': [
    [['EVIL', 'stream.json', '--name', `n${SLY}`, '--description', EVIL, '-H', `A:${SLY}`]],
    [['EVIL', 'stream.json', '--name', OBJECT], {keys: [[/Replace existing/, 'n\r']]}],
    [['EVIL', SLY]],
  ],
  'object:sync': [
    [['.', 'EVIL', '--delete', '--dry-run']],
    [['down', 'EVIL', '--down']],
    [[SLY, 'EVIL']],
  ],
  'dead-letters:drop': [[['--all', '--messages'], {keys: [[/Delete/, 'n\r']]}]],
  'dead-letters:ls': [[[]], [['--json']]],
  'dead-letters:replay': [[['--all', '--to', SLY, '--dry-run']]],
  'dead-letters:setup': [[[]]],
  'dead-letters:show': [[[]], [['--json']], [['--raw']]],
  'kv:watch': [[['EVIL'], {keys: [[/pwned/, INTERRUPT]]}]],
  'plugins:ls': [[[]], [['--json']]],
  'plugins:register': [[[SLY, 'sh']], [['hello', SLY]]],
  'plugins:run': [[[SLY]], [['evil', SLY]]],
  publish: [[[`p.${SLY}`, EVIL]], [['p', 'b', `--${SLY}`]], [['p', 'b', '-s', 'LIAR']]],
  reply: [
    [['question', '--echo', '--count', '1']],
    [['question', '--echo', '--count', '1', '--json']],
  ],
  request: [
    [[`ask.${SLY}`, EVIL]],
    [['ask.x', 'b', '--raw']],
    [['ask.x', 'b', '--json']],
    [[`none.${SLY}`, '']],
  ],
  rtt: [[['-s', `nats://${SLY}:1`]], [['-s', 'LIAR']]],
  'schema:request': [
    [['$SYS.REQ.SERVER.PING.VARZ', '', '--schema', 'varz', '--show']],
    [['$SYS.REQ.SERVER.PING.VARZ', '', '--schema', 'varz', '--json']],
    [[`none.${SLY}`]],
  ],
  'schema:search': [[[`(${SLY}`]]],
  'schema:validate': [
    [['stream_configuration', 'stream.json']],
    [['stream_configuration', 'stream.json', '--json']],
  ],
  trace: [[[`s.${SLY}`, EVIL]], [['s.a', '-H', `Nats-Trace-${SLY}:x`]]],
  'server:account:info': [[['APP']], [['APP', '--json']], [['APP', '--host', `no${SLY}`]]],
  'server:account:purge': [[[SLY], {keys: [[/Really/, 'n\r']]}]],
  'server:check:all': [[['--config', SLY]], [['--config', 'checks.yaml']]],
  'server:check:connection': [[['--server', `nats://${SLY}`]]],
  'server:check:consumer': [[['--stream', SLY, '--consumer', 'C']]],
  'server:check:credential': [
    [['--credential', `/${SLY}`]],
    [['--credential', `/${SLY}`, '--format', 'text']],
  ],
  'server:check:exporter': [[['--config', SLY]]],
  'server:check:jetstream': [[[...LIAR]], [[...LIAR, '--format', 'text']], [[...FAULT, '--json']]],
  'server:check:dead-letters': [[['--stream', STREAM]], [FAULT]],
  'server:check:kv': [[['--bucket', 'CFG', ...FAULT]]],
  'server:check:message': [[['--stream', STREAM]]],
  'server:check:meta': [[['--expect', '3', '--lag-critical', '1', '--seen-critical', '1s']]],
  'server:check:request': [[['--subject', `no.${SLY}`]]],
  'server:check:server': [[['--name', SLY, '--format', 'text']]],
  'server:check:stream': [
    [['--stream', STREAM, '--lag-critical', '1', ...LIAR]],
    [['--stream', 'X', ...FAULT]],
  ],
  'server:cluster:balance': [[[]], [['--server-name', `no${SLY}`]]],
  'server:cluster:peer-remove': [[[SLY], {keys: [[/Really/, 'n\r']]}], [['none']]],
  'server:cluster:step-down': [[[], {keys: [[/Really/, 'n\r']]}]],
  'server:config:reload': [[[SLY], {keys: [[/Really/, 'n\r']]}]],
  'server:consumer-check': [[[]], [['--csv', '--health']], [['--json']]],
  'server:doctor': [[[]]],
  'server:exec': [[['--', `no-such-${SLY}`]]],
  'server:graph': [[[SLY], {keys: [[/Server Statistics/, INTERRUPT]]}]],
  'server:generate': [
    [[SLY, '--template', 'development']],
    [['x', '--template', 'tls', '--cert', SLY, '--key', SLY]],
    [['x', '--template', 'cluster', '--name', SLY]],
  ],
  'server:install': [[[`--${SLY}`]]],
  'server:mappings': [
    [['*', `x${SLY}.$1`, SLY]],
    [['*', `{{${SLY}}}`, 'a']],
    [[`a${SLY}`, 'b', SLY]],
    [
      [`a${SLY}`, 'b'],
      {
        keys: [
          [/Subject to test/, 'x\r'],
          [/does not match.*Subject to test/s, '\r'],
        ],
      },
    ],
  ],
  'server:passwd': [[['--pass', SLY, '--cost', SLY]]],
  'server:info': [[[SLY]], [[SLY, '--json']]],
  'server:list': [[[]], [['--csv']], [['--json']]],
  'server:ping': [[[]], [['--count', '2', '--id']], [['--json']]],
  'server:request:accounts': [[[]]],
  'server:request:connections': [[[]]],
  'server:request:gateways': [[[]]],
  'server:request:ipqueue': [[[]]],
  'server:request:jetstream': [[[]]],
  'server:request:jetstream-health': [[[]]],
  'server:request:kick': [[['1', SLY]]],
  'server:request:leafnodes': [[[]]],
  'server:request:profile': [[['heap']]],
  'server:request:raft': [[[]]],
  'server:request:routes': [[[]]],
  'server:request:subscriptions': [[[]]],
  'server:request:variables': [[['--name', `no${SLY}`]]],
  'server:report:accounts': [[['--all']], [[SLY]]],
  'server:report:connections': [
    [['--state', 'all']],
    [['--filter', SLY]],
    [['--account', SLY, '--csv']],
  ],
  'server:report:cpu': [[[]], [['--json']]],
  'server:report:downgrade': [[['0', '--all']]],
  'server:report:gateways': [[[]]],
  'server:report:health': [[[]]],
  'server:report:jetstream': [[['--leaders']], [['--account', SLY]]],
  'server:report:leafnodes': [[[]]],
  'server:report:mem': [[[]]],
  'server:report:routes': [[[]]],
  'server:run': [[['--config', SLY]]],
  'server:stream-check': [[[]], [['--csv', '--health']], [['--json']]],
  'server:watch:accounts': [[[], {keys: [[/pwned/, INTERRUPT]]}]],
  'server:watch:api:requests': [[[], {keys: [[/pwned/, INTERRUPT]]}]],
  'server:watch:jetstream': [[[], {keys: [[/pwned/, INTERRUPT]]}]],
  'server:watch:servers': [[[], {keys: [[/pwned/, INTERRUPT]]}]],
  'service:info': [[['any']], [['any', '--json']], [['any', '-e', `no${SLY}`]]],
  'service:list': [[['any']], [['any', '--json']]],
  'service:ping': [[['any']], [['any', '--json']]],
  'service:request': [[['any', SLY, EVIL]], [['any', `no${SLY}`, '']]],
  'service:stats': [[['any']], [['any', '--json']]],
  'stream:add': [
    [['NEW', '--config', 'stream.json']],
    [['NEW', '--config', SLY]],
    [['NEW', '--subjects', `n.${SLY}`, '--defaults']],
  ],
  'stream:backup': [[[STREAM, `/${SLY}/x`]]],
  'stream:cat': [
    [[STREAM]],
    [[STREAM, '--raw']],
    [[STREAM, '--json']],
    [[STREAM, '--format', '{{Subject}} {{Header "H"}} {{Body}}']],
    [[STREAM, '--decode', 'json']],
    [[`X${EVIL}`]],
  ],
  'stream:cluster:balance': [[[...LIAR]]],
  'stream:cluster:cancel-move': [[[STREAM]]],
  'stream:cluster:evacuate': [[[STREAM, SLY, ...LIAR]]],
  'stream:cluster:peer-remove': [
    [[STREAM, SLY, ...LIAR], {keys: [[/Really/, 'n\r']]}],
    [[STREAM, ...LIAR], {keys: [[/Select a Peer/, '\r']]}],
  ],
  'stream:cluster:step-down': [[[STREAM]]],
  'stream:copy': [[[STREAM, `COPY${SLY}`, '--subjects', 'copy']]],
  'stream:edit': [
    [[STREAM, '--description', `new${EVIL}`, '--dry-run']],
    [[STREAM, '--description', EVIL, ...FAULT]],
  ],
  'stream:find': [[[]], [['--names']], [['--expression', EVIL]]],
  'stream:gaps': [[[STREAM]]],
  'stream:get': [[[STREAM, '1']], [[STREAM, '1', '--json']], [[STREAM, '99']]],
  'stream:graph': [[[STREAM], {keys: [[/pwned/, INTERRUPT]]}]],
  'stream:grep': [[[STREAM, 'pwned']], [[STREAM, 'pwned', '--json']], [[STREAM, `(${SLY}`]]],
  'stream:info': [
    [[STREAM]],
    [[STREAM, ...LIAR]],
    [[STREAM, '--json']],
    [[], {keys: [[/Select a Stream/, '\r']]}],
    [[STREAM, ...FAULT]],
    [[STREAM, '--trace', ...FAULT]],
  ],
  'stream:ls': [[[]], [['--names']], [['--json']], [[...LIAR]], [['--subject', `s.${SLY}`]]],
  'stream:purge': [[[STREAM], {keys: [[/Really|Purge/, 'n\r']]}]],
  'stream:report': [[[]], [['--leaders', ...LIAR]], [['--json', ...LIAR]]],
  'stream:rm': [[[STREAM], {keys: [[/Really/, 'n\r']]}], [['S*', '--dry-run']]],
  'stream:rmm': [[[STREAM, '1'], {keys: [[/Really/, 'n\r']]}]],
  'stream:seal': [[[STREAM], {keys: [[/Really/, 'n\r']]}]],
  'stream:state': [[[STREAM, ...LIAR]]],
  'stream:subjects': [
    [[STREAM]],
    [[STREAM, '--names']],
    [[STREAM, '--json']],
    [[STREAM, `no.${SLY}`]],
  ],
  'stream:view': [[[STREAM]], [[STREAM, '2'], {keys: [[/Next Page/, 'n\r']]}]],
  subscribe: [
    [['talk.*', '--count', '1']],
    [['talk.*', '--count', '1', '--raw']],
    [['talk.*', '--count', '1', '--json']],
    [['talk.*', '--count', '1', '--headers-only']],
    [['talk.*', '--count', '1', '--translate', 'cat']],
    [['talk.*', '--count', '1', '--format', '{{Subject}} {{Body}}']],
    [['talk.*', '--count', '1', '--dump', '-']],
    [['talk.*', '--count', '1', '--report-subjects']],
    [[`talk.${SLY}`, '--report-subscriptions'], {keys: [[/Message Count/, INTERRUPT]]}],
    [[`talk.${SLY}`, '--graph'], {keys: [[/second/, INTERRUPT]]}],
    [['--stream', STREAM, '-T']],
    [['--stream', 'X', ...FAULT]],
  ],
  traffic: [[[`*.${SLY}`], {keys: [[/pwned/, INTERRUPT]]}]],
  top: [
    [[SLY], {keys: [[/pwned/, INTERRUPT]]}],
    [[SLY, '--subs', '-r', '1', '--json']],
    [[`no${SLY}`]],
  ],
}

test('COMMANDS has only commands that exist', () => {
  const ids = commands.map(({id}) => id)
  expect(Object.keys(COMMANDS).filter((id) => !ids.includes(id))).toEqual([])
})

test.each(Object.entries(COMMANDS))('%s cannot control the terminal', async (id, cases) => {
  for (const [args, more = {}] of cases) {
    const output = await shown(
      [...id.split(':'), ...args.map((arg) => (arg === 'LIAR' ? hostileUrl : arg))],
      more,
    )
    expect(output, args.join(' ')).toContain('pwned')
    expect(
      output.replace(OWN, '').replace(more.keys ? QUESTION : /$^/, ''),
      args.join(' '),
    ).not.toMatch(OBEYED)
    if (!args.includes('--json') && !args.includes('-j')) continue

    // Removes warnings and errors, which share the terminal. The rest must still be valid JSON with
    // the same content.
    const json = output
      .replace(/\S*nats: error:.*/s, '')
      .split('\r\n')
      // A progress bar is drawn and erased if the command is slow.
      .map((line) => line.split('\r\u001b[K').at(-1)!)
      .filter((line) => /^[[\]{} ]/.test(line))
    const values = json[0] === '{' || json[0] === '[' ? [json.join('\n')] : json
    for (const value of values) expect(JSON.stringify(JSON.parse(value))).toContain(SLY)
  }
})

/** Things on the server that are full of hostile text, by the name of an argument or flag. */
const EXISTING: Record<string, string> = {
  stream: STREAM,
  consumer: CONSUMER,
  bucket: 'EVIL',
  key: KEY,
}

/** Ends a command that waits without output for this long. Its output so far is checked. */
const ENDLESS_MS = 10_000

/**
 * Derives arguments from the declaration of a command: names that exist, hostile text in each
 * argument in turn, and one argument too many.
 */
function createDefaultCases({args, flags}: Command): string[][] {
  const chooseValue = (name: string, options?: string[]) => options?.[0] ?? EXISTING[name] ?? SLY
  const values = Object.entries(args).map(([name, {options}]) => chooseValue(name, options))
  const requiredCount = Object.values(args).filter(({required}) => required).length
  const requiredFlags = Object.values(flags)
    .filter(({required}) => required)
    .flatMap(({name, options}) => [`--${name}`, chooseValue(name, options)])

  const hostile = values.flatMap((_, i) =>
    [SLY, EVIL].map((text) => values.with(i, text).slice(0, Math.max(i + 1, requiredCount))),
  )
  return [values, ...hostile, [...values, SLY]].map((words) => [...words, ...requiredFlags])
}

for (const command of commands.filter(({id}) => !(id in COMMANDS))) {
  test(`${command.id} cannot control the terminal`, async () => {
    const outputs: string[] = []
    for (const args of createDefaultCases(command)) {
      const output = await shown([...command.id.split(':'), ...args], {timeout: ENDLESS_MS})
      expect(output.replace(OWN, ''), args.join(' ')).not.toMatch(OBEYED)
      outputs.push(output)
    }

    const advice = 'no hostile text was printed: add arguments that print it to COMMANDS'
    expect(outputs.join(''), advice).toContain('pwned')
  })
}
