import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {freePorts, startCluster, startServer, type TestServer} from '#support/servers/server.ts'

const ROLES = {
  PUBLISHER: '--allow publish:orders.>',
  WORKER: '--allow consume:ORDERS/PACKER',
  READER: '--allow read-stream:ORDERS',
  BUCKET_USER: '--allow write-kv:CONFIG',
  OBJECT_USER: '--allow write-objects:FILES',
  MONITORING: '--allow monitor',
  WATCHER:
    '--allow subscribe:$JS.ACK.ORDERS.PACKER.> --allow subscribe:$JS.ACK.*.*.ORDERS.PACKER.> --pub-allow $JS.API.CONSUMER.INFO.ORDERS.PACKER',
}

async function configure(flags = ''): Promise<string> {
  const users = ['{user: admin, password: CHANGE_ME}']
  for (const [role, tasks] of Object.entries(ROLES)) {
    const {stdout} = await nats(`auth permissions ${tasks} --inbox-prefix _INBOX${flags}`)
    users.push(`{user: ${role}, password: CHANGE_ME, ${stdout}}`)
  }
  return `authorization {users: [${users.join('\n')}]}`
}

let config: string
beforeAll(async () => {
  config = await configure()
})
const loginAt = ({port}: TestServer, role: string) => `nats://${role}:CHANGE_ME@127.0.0.1:${port}`

// A push consumer stops after 2 MiB without flow control.
const COUNT = 300
const BODY = 'x'.repeat(10_000)
const LINES = `${BODY}\n`.repeat(COUNT)
const cwd = temporaryFolder()
writeFileSync(join(cwd, 'large'), LINES)
writeFileSync(
  join(cwd, 'entries'),
  Array.from({length: COUNT}, (_, i) => `{"key":"large.${i}","value":"${BODY}"}\n`).join(''),
)

type Commands = {
  succeed: string[]
  /** These print all large bodies. */
  read?: string[]
  /** These run until they are interrupted, and print this text last. */
  watch?: [line: string, last: string]
  notFound?: string[]
}

const COMMANDS: Record<string, Commands> = {
  PUBLISHER: {
    succeed: [
      'pub orders.new hello',
      'pub orders.new hello --jetstream',
      `pub orders.new ${BODY} --jetstream --count ${COUNT}`,
      'request orders.new hello',
    ],
  },
  WORKER: {
    succeed: ['consumer next ORDERS PACKER', 'consumer info ORDERS PACKER'],
    read: [
      `consumer next ORDERS PACKER --count ${COUNT} --raw`,
      `sub --stream ORDERS --durable PACKER --count ${COUNT} --raw`,
    ],
  },
  READER: {
    succeed: [
      'stream get ORDERS 1',
      'stream subjects ORDERS',
      'stream cat ORDERS --subject orders.eu --last 3',
      'sub --stream ORDERS --last --count 1',
    ],
    read: [
      `sub --stream ORDERS --all --count ${COUNT} --raw`,
      'sub --stream ORDERS orders.eu orders.none --since 1h -T --raw',
      'sub --stream ORDERS orders.eu --direct -T --raw',
      'stream cat ORDERS --subject orders.eu --raw',
      'stream grep ORDERS xxx --subject orders.eu --raw',
    ],
  },
  BUCKET_USER: {
    succeed: [
      'kv put CONFIG colour red',
      'kv update CONFIG colour blue 1',
      'kv get CONFIG colour',
      'kv revert CONFIG colour 1 -f',
      'kv del CONFIG colour -f',
      'kv create CONFIG colour green',
      'kv purge CONFIG colour -f',
      'kv import CONFIG entries',
      'kv history CONFIG colour',
      'kv ls CONFIG',
      'kv info CONFIG',
    ],
    read: ['kv export CONFIG'],
    watch: ['kv watch CONFIG', `large.${COUNT - 1}`],
    notFound: ['kv get CONFIG color', 'kv history CONFIG color'],
  },
  OBJECT_USER: {
    succeed: [
      'object put FILES entries',
      'object del FILES entries -f',
      'object put FILES large',
      'object put FILES large -f',
      'object get FILES large -O copy -f',
      'object info FILES large',
      'object info FILES',
      'object ls FILES',
    ],
    read: ['object cat FILES large'],
    watch: ['object watch FILES', 'large'],
    notFound: ['object get FILES larg'],
  },
  MONITORING: {
    succeed: [
      'account info',
      'stream ls',
      'stream info ORDERS',
      'stream report',
      'consumer ls ORDERS',
      'consumer info ORDERS PACKER',
      'consumer report ORDERS',
      'server check jetstream',
      'server check stream --stream OTHER',
      'server check consumer --stream OTHER --consumer PACKER',
    ],
  },
  WATCHER: {succeed: ['consumer watch ORDERS PACKER --duration 200ms']},
}

const STREAMS = {
  ORDERS: {},
  OTHER: {},
  KV_CONFIG: {subjects: ['$KV.CONFIG.>'], max_msgs_per_subject: 5, allow_rollup_hdrs: true},
  OBJ_FILES: {subjects: ['$O.FILES.C.>', '$O.FILES.M.>'], allow_rollup_hdrs: true},
}

/** Creates what the roles use, and returns a command of each that needs JetStream. */
async function prepareRoles(server: TestServer): Promise<[role: string, line: string][]> {
  for (const line of [
    'stream add ORDERS --subjects orders.* --defaults',
    'consumer add ORDERS PACKER --pull --defaults',
    'kv add CONFIG',
    'object add FILES',
  ]) {
    expect((await nats(`-s ${loginAt(server, 'admin')} ${line}`)).code, line).toBe(0)
  }
  return [
    ['PUBLISHER', 'pub orders.new tea --jetstream'],
    ['WORKER', 'consumer next ORDERS PACKER'],
    ['READER', 'stream cat ORDERS'],
    ['BUCKET_USER', 'kv put CONFIG colour red'],
    ['BUCKET_USER', 'kv get CONFIG colour'],
    ['BUCKET_USER', 'kv history CONFIG colour'],
    ['OBJECT_USER', 'object put FILES large'],
    ['OBJECT_USER', 'object cat FILES large'],
    ['MONITORING', 'stream report'],
  ]
}

async function runRoles(server: TestServer, lines: [string, string][], flags = '') {
  for (const [role, line] of lines) {
    const {code, stderr} = await nats(`-s ${loginAt(server, role)} ${line}${flags}`, {cwd})
    expect(code, `${line}: ${stderr}`).toBe(0)
  }
  expect(server.log()).not.toContain('Violation')
}

test('the roles work with the longer acknowledgement subjects', async () => {
  const flags = 'feature_flags {js_ack_fc_v2: true}'
  const server = await startServer({jetstream: true, config: `${config}\n${flags}`})
  await runRoles(server, await prepareRoles(server))
})

test('the roles work in their own domain, and with --js-domain in another', async () => {
  const [port] = await freePorts(1)
  const hub = await startServer({
    jetstream: true,
    config: `${config}\njetstream {domain: hub}\nleafnodes {port: ${port}}`,
  })
  await runRoles(hub, await prepareRoles(hub), ' --js-domain hub')

  const replaced = await configure(' --js-domain hub')
  const remote = `nats-leaf://admin:CHANGE_ME@127.0.0.1:${port}`
  const leaf = await startServer({config: `${replaced}\nleafnodes {remotes: [{url: "${remote}"}]}`})
  const onHub = (line: string) => nats(`-s ${loginAt(leaf, 'admin')} ${line} --js-domain hub`)
  await until(async () => (await onHub('object rm FILES large -f')).code === 0)
  await runRoles(leaf, await prepareRoles(hub), ' --js-domain hub')
})

describe.each([1, 3])('with %i servers', (size) => {
  let server: TestServer
  const login = (user: string) => loginAt(server, user)

  beforeAll(async () => {
    server =
      size === 1
        ? await startServer({jetstream: true, config})
        : (await startCluster(size, {config}))[0]!
    const admin = await connectTo(login('admin'))
    for (const [name, fields] of Object.entries(STREAMS)) {
      await admin.createStream(name, {num_replicas: size, allow_direct: true, ...fields})
    }
    for (const name of ['ORDERS', 'OTHER']) {
      const config = {durable_name: 'PACKER', ack_policy: 'explicit'}
      await admin.api(`CONSUMER.CREATE.${name}.PACKER`, {stream_name: name, config})
    }
    for (const subject of ['orders.eu', 'orders.us', 'orders.uk']) {
      await admin.store(Array.from({length: COUNT}, () => ({subject, body: BODY})))
    }
    await admin.store([{subject: 'other.a', body: 'private'}])
  })

  /** The log is complete up to now when it has this violation. Returns its position. */
  async function markLog(): Promise<number> {
    const start = server.log().length
    await nats(`-s ${login('MONITORING')} pub mark x`)
    await until(() => server.log().includes('Subject "mark"', start))
    return server.log().indexOf('Subject "mark"', start)
  }

  describe.each(Object.entries(COMMANDS))(
    '%s',
    (role, {succeed, read = [], watch, notFound = []}) => {
      const user = nats.on(() => login(role))

      test('runs its commands without a violation', async () => {
        const start = await markLog()
        for (const line of succeed) expect((await user(line, {cwd})).code, line).toBe(0)
        for (const line of notFound) await user.fails(line, 3, 'did you mean', {cwd})
        for (const line of read) {
          const {stdout, code} = await user(line)
          expect({code, bodies: stdout.split(BODY).length - 1}, line).toEqual({
            code: 0,
            bodies: COUNT,
          })
        }
        if (watch) {
          const [line, last] = watch
          const watching = user.start(line)
          await watching.waitFor('stdout', (text) => text.includes(last))
          watching.kill('SIGINT')
          expect((await watching.done).code).toBe(0)
        }

        const end = await markLog()
        expect(
          server
            .log()
            .slice(start, end)
            .match(/Violation.*\n/g),
        ).toBeNull()
      })

      test('cannot delete a stream or read another one', async () => {
        for (const line of [
          ...Object.keys(STREAMS).map((name) => `stream rm ${name} -f`),
          'stream cat OTHER',
          'stream get OTHER 1',
          'sub --stream OTHER --direct -T',
          'consumer next OTHER PACKER',
          'sub other.a --count 1',
        ]) {
          const {stdout} = await user.fails(line, 4, 'nats help permissions')
          expect(stdout).not.toContain('private')
        }
      })
    },
  )
})
