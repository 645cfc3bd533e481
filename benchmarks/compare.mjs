// Compares this program with another `nats`, such as the Go client or an earlier build, in
// interleaved runs: on one server, on a cluster with three replicas, and with TLS and credentials.
// It needs openssl, and GNU time for the memory. Further arguments select `plain`, `cluster`, `TLS`,
// `tables` of 1,000 rows, or `batches`, which is `bench js consume` with several batch sizes. ONLY
// selects rows by a regular expression.
//
//   npm run bench -- compare /path/to/other/nats
//   ROUNDS=7 npm run bench -- compare ../before/bin/nats.js cluster
import {execFile, execFileSync, spawnSync} from 'node:child_process'
import {randomBytes} from 'node:crypto'
import {closeSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {join, resolve} from 'node:path'
import {performance} from 'node:perf_hooks'
import {promisify} from 'node:util'
import {connect} from '@nats-io/transport-node'
import {
  BIN,
  compileExecutable,
  env,
  folder,
  human,
  machine,
  median,
  ROUNDS,
  SCALE,
  scaled,
  startServer,
} from './lab.mjs'
import {createOrders} from './orders.mjs'
import {prepareTls} from './tls.mjs'

const [path, ...selected] = process.argv.slice(2)
if (!path) {
  throw new Error('name the program to compare with: npm run bench -- compare /path/to/other/nats')
}
/** TLS comes last, because its variables stay set. */
const PARTS = ['plain', 'cluster', 'batches', 'tables', 'TLS']
if (selected.some((part) => !PARTS.includes(part))) {
  throw new Error(`select from ${PARTS.join(', ')}`)
}

const ONLY = new RegExp(process.env.ONLY ?? '')
const other = resolve(path)
/** By the title of its column. The other programs are compared with the first. */
const programs = new Map([
  ['other', /\.[cm]?js$/.test(other) ? [process.execPath, other] : [other]],
  ['npm package', [process.execPath, BIN]],
  ['executable', [compileExecutable()]],
])

/** Kinds of `nats bench` with their number of messages. A `sender` or `responder` runs beside them. */
const BENCHMARKS = [
  {args: ['pub', 'b', '--size', '16'], msgs: 5_000_000},
  {args: ['pub', 'b'], msgs: 5_000_000},
  {args: ['pub', 'b', '--size', '1024'], msgs: 2_000_000},
  {args: ['pub', 'b', '--size', '65536'], msgs: 20_000},
  {args: ['sub', 'b'], msgs: 2_000_000, sender: ['pub', 'b']},
  {args: ['service', 'request', 's'], msgs: 20_000, responder: ['service', 'serve', 's']},
  {args: ['js', 'pub', 'sync', 'j', '--purge'], msgs: 20_000},
  {args: ['js', 'pub', 'atomic', 'j', '--purge'], msgs: 300_000},
  {args: ['js', 'pub', 'fast', 'j', '--purge'], msgs: 300_000},
  {args: ['js', 'pub', 'async', 'j', '--purge'], msgs: 300_000},
  // Without --batch, we would use a push consumer, and the Go client a pull consumer.
  {args: ['js', 'ordered', '--batch', '500'], msgs: 300_000},
  {args: ['js', 'consume'], msgs: 300_000, before: removeConsumer},
  {args: ['js', 'fetch'], msgs: 300_000, before: removeConsumer},
  {args: ['js', 'get', 'sync'], msgs: 20_000},
  {args: ['js', 'get', 'batch'], msgs: 300_000},
  {args: ['kv', 'put'], msgs: 20_000},
  {args: ['kv', 'get'], msgs: 20_000},
]

/** Short commands vary more than long ones. */
const MANY_ROUNDS = Math.ceil(25 * ROUNDS * SCALE)

/** Whole commands, including their start. The progress bar of the Go client would delay its end. */
const COMMANDS = [
  {args: ['--version'], rounds: MANY_ROUNDS},
  {args: ['pub', 'other', 'hello'], rounds: MANY_ROUNDS},
  {args: ['kv', 'get', 'CONFIG', 'k1', '--raw'], rounds: MANY_ROUNDS},
  {args: ['kv', 'put', 'CONFIG', 'k1', 'v'], rounds: MANY_ROUNDS},
  {args: ['stream', 'info', 'ORDERS'], rounds: MANY_ROUNDS},
  {args: ['stream', 'ls'], rounds: MANY_ROUNDS},
  {args: ['pub', 'other', 'hello', '--count', String(scaled(100_000))]},
  {args: ['pub', 'lines', '--jetstream', '--send-on', 'newline'], input: 'lines'},
  {
    args: ['consumer', 'next', 'ORDERS', 'NEXT', '--count', String(scaled(2000))],
    before: () => nats('consumer reset ORDERS NEXT --sequence 1 --force'),
  },
  {
    args: ['stream', 'backup', 'ORDERS', 'backup', '--no-progress'],
    before: removeBackup,
  },
  {args: ['backup', 'validate', 'saved', '--no-progress']},
  {
    args: ['backup', 'restore', 'stream', 'saved', '--no-progress'],
    before: () => nats('stream rm ORDERS --force'),
  },
  // After the backup, which fails if a consumer that the Go client has left expires meanwhile.
  {args: ['sub', '--stream', 'ORDERS', '--all', '--raw', '--count', String(scaled(100_000))]},
  {args: ['kv', 'ls', 'CONFIG']},
  // On a busy cluster, an acknowledgement can take longer than the default timeout.
  {args: ['object', 'put', 'FILES', 'object', '--force', '--no-progress', '--timeout', '1m']},
  {args: ['object', 'get', 'FILES', 'object', '--output', 'copy', '--force', '--no-progress']},
  // Random data cannot be compressed, so digests and copying take most of the time.
  {
    args: ['stream', 'backup', 'OBJ_RANDOM', 'backup', '--no-progress'],
    before: removeBackup,
  },
  {args: ['backup', 'validate', 'saved-random', '--no-progress']},
  {
    args: ['backup', 'restore', 'stream', 'saved-random', '--no-progress'],
    before: () => nats('stream rm OBJ_RANDOM --force'),
  },
]

/** Left alone, the clients might create different consumers. */
const SAME_CONSUMER = {
  msgs: 100_000,
  before: () => nats('consumer reset benchstream C --sequence 1 --force'),
}

const REPLICATED_BENCHMARKS = [
  {args: ['js', 'pub', 'sync', 'j', '--purge'], msgs: 4000},
  {args: ['js', 'pub', 'async', 'j', '--purge'], msgs: 100_000},
  {args: ['js', 'consume', '--consumer', 'C'], ...SAME_CONSUMER},
  {args: ['js', 'fetch', '--consumer', 'C'], ...SAME_CONSUMER},
  {args: ['kv', 'put', '--bucket', 'CONFIG'], msgs: 4000},
  {args: ['kv', 'get', '--bucket', 'CONFIG'], msgs: 4000},
]

const BATCHES = [1, 10, 100, 500].flatMap((batch) =>
  [1, 4].map((clients) => ({
    args: ['js', 'consume', '--batch', String(batch), '--clients', String(clients)],
    msgs: Math.min(100_000, Math.max(5000, batch * 2000)),
    before: removeConsumer,
  })),
)

const TABLE_ROWS = 1000
const TABLES = [
  // With the number of servers, the Go client does not wait for more.
  {
    args: ['server', 'report', 'connections', '1', '--user', 'sys', '--password', 'p'],
    rounds: MANY_ROUNDS,
  },
  {args: ['object', 'ls', 'MANY'], rounds: MANY_ROUNDS},
]

const ACCOUNTS = `accounts {
  SYS {users: [{user: sys, password: p}]}
  APP {users: [{user: app, password: p}], jetstream: enabled}
}
system_account: SYS
no_auth_user: app`

const OBJECT_BYTES = scaled(300 * 1024 * 1024)
const execute = promisify(execFile)

/** The rate that a benchmark prints, in messages per second. */
async function measureRate([name, ...first], {args, msgs, sender, responder, before}) {
  before?.()
  const start = (words) =>
    execute(name, [...first, 'bench', ...words, '--msgs', String(scaled(msgs)), '--no-progress'], {
      env,
      cwd: folder,
    })

  const service = responder && start(responder)
  if (service) await server.subscribed(responder.at(-1))
  const benchmark = start(args)
  if (sender) {
    await server.subscribed(args.at(-1))
    await start(sender)
  }

  const {stdout, stderr} = await benchmark
  service?.child.kill('SIGINT')
  // The exit code of an interrupted program differs between clients.
  await service?.catch(() => {})

  const [, rate] = /stats: ([\d,]+) msgs\/sec/.exec(stdout) ?? []
  if (!rate) throw new Error(`${name} bench ${args.join(' ')} printed no rate: ${stdout}${stderr}`)
  return Number(rate.replaceAll(',', ''))
}

/** Milliseconds of a whole command. */
function measureTime([name, ...first], {args, input, before}) {
  before?.()
  const stdin = input ? openSync(join(folder, input), 'r') : 'ignore'
  const start = performance.now()
  const {status, stderr} = spawnSync(name, [...first, ...args], {
    env,
    cwd: folder,
    stdio: [stdin, 'ignore', 'pipe'],
    encoding: 'utf8',
  })
  const time = performance.now() - start
  if (input) closeSync(stdin)
  if (status !== 0) {
    throw new Error(`${name} ${args.join(' ')} ended with exit code ${status}: ${stderr}`)
  }

  return time
}

/** The peak resident memory of a whole command, in MiB. */
function measureMemory(program, command) {
  measureTime(['time', '--format=%M', '--output=memory', ...program], command)
  return Number(readFileSync(join(folder, 'memory'), 'utf8')) / 1024
}

/** @param ratio of two medians; above 1 the second program is better */
async function table(title, cases, measure, ratio) {
  const row = (cells) => `| ${cells.join(' | ')} |`
  console.log(
    `\n${row([title, ...programs.keys()])}\n${row(['---', ...[...programs].map(() => '---')])}`,
  )

  for (const each of cases.filter(({args}) => ONLY.test(args.join(' ')))) {
    const results = [...programs.values()].map((program) => ({program, values: []}))
    for (let round = 0; round < (each.rounds ?? ROUNDS); round++) {
      // The order rotates, because a run can leave work for the server or the disk.
      for (let turn = 0; turn < results.length; turn++) {
        const {program, values} = results[(round + turn) % results.length]
        try {
          values.push(await measure(program, each))
        } catch (error) {
          // The Go client can overload a cluster, which answers with "too many requests".
          if (program !== programs.get('other')) throw error
          console.error(`This run is left out: ${error.message}`)
        }
      }
    }
    const [theirs, ...ours] = results.map(({values}) => median(values))
    const cells = ours.map((value) => `${human(value)} (${ratio(theirs, value).toFixed(2)})`)
    console.log(row([`\`${each.args.join(' ')}\``, human(theirs), ...cells]))
  }
}

function nats(line, input) {
  return execFileSync(process.execPath, [BIN, ...line.split(' ')], {
    env,
    cwd: folder,
    input,
    stdio: 'pipe',
  })
}

/** The Go client leaves its consumer, and its next run would wait forever for more messages. */
function removeConsumer() {
  const names = JSON.parse(nats('consumer ls benchstream --json'))
  if (names.includes('nats-bench')) nats('consumer rm benchstream nats-bench --force')
}

function removeBackup() {
  rmSync(join(folder, 'backup'), {recursive: true, force: true})
}

function createData() {
  nats('stream add benchstream --subjects j --allow-batch --allow-fast --allow-direct --defaults')
  nats('stream add LINES --subjects lines --defaults')
  nats('stream add ORDERS --subjects orders --defaults')
  nats(
    'pub orders --jetstream --quiet --no-templates --send-on newline',
    createOrders(scaled(100_000)),
  )
  nats('consumer add ORDERS NEXT --pull --defaults')
  nats('backup stream ORDERS saved')
  nats('kv add CONFIG')
  const values = createOrders(scaled(100_000)).trim().split('\n')
  const entries = values.map((value, i) => `${JSON.stringify({key: `k${i}`, value})}\n`)
  nats('kv import CONFIG', entries.join(''))
  nats('object add FILES')
  nats('object add RANDOM')
  nats('object put RANDOM object')
  nats('backup stream OBJ_RANDOM saved-random')
}

function createReplicatedData() {
  nats('stream add benchstream --subjects j --replicas 3 --defaults')
  nats('consumer add benchstream C --pull --max-pending 10000 --defaults')
  nats('kv add CONFIG --replicas 3')
  nats('object add FILES --replicas 3')
}

const moreIsBetter = (theirs, ours) => ours / theirs
const lessIsBetter = (theirs, ours) => theirs / ours
const hasGnuTime = spawnSync('time', ['--version']).status === 0

writeFileSync(join(folder, 'lines'), createOrders(5000))
writeFileSync(join(folder, 'object'), randomBytes(OBJECT_BYTES))
console.log(`${machine}, medians of ${ROUNDS} interleaved runs, ${MANY_ROUNDS} for short commands`)

let server

async function compareOnServer(link) {
  server = await startServer(link === 'TLS' ? prepareTls() : undefined)
  createData()
  await table(`${link}: bench, messages per second`, BENCHMARKS, measureRate, moreIsBetter)
  await table(`${link}: command, milliseconds`, COMMANDS, measureTime, lessIsBetter)

  const once = COMMANDS.map((command) => ({...command, rounds: 1}))
  if (hasGnuTime) await table(`${link}: command, peak MiB`, once, measureMemory, lessIsBetter)
  else console.log('\nMemory was not measured: it needs GNU time.')
}

async function compareOnCluster() {
  server = await startServer({cluster: 3})
  createReplicatedData()
  await table(
    '3 replicas: bench, messages per second',
    REPLICATED_BENCHMARKS,
    measureRate,
    moreIsBetter,
  )
  const transfers = COMMANDS.filter(({args}) => args[0] === 'object')
  await table('3 replicas: command, milliseconds', transfers, measureTime, lessIsBetter)
}

async function compareBatches() {
  server = await startServer()
  nats('stream add benchstream --subjects j --defaults')
  nats(`bench js pub async j --msgs ${scaled(100_000)}`)
  await table('plain: bench, messages per second', BATCHES, measureRate, moreIsBetter)
}

async function compareTables() {
  const config = join(folder, 'accounts.conf')
  writeFileSync(config, ACCOUNTS)
  server = await startServer({config})
  // With those of this script and of the command, there are 1,000.
  const clients = []
  for (let i = 2; i < TABLE_ROWS; i++) {
    clients.push(await connect({servers: server.url, name: `client-${i}`}))
  }

  mkdirSync(join(folder, 'many'))
  for (let i = 0; i < TABLE_ROWS; i++) writeFileSync(join(folder, 'many', `${i}.txt`), `${i}`)
  nats('object add MANY')
  nats('object sync many MANY')
  await table('tables: command, milliseconds', TABLES, measureTime, lessIsBetter)
  await Promise.all(clients.map((client) => client.close()))
}

for (const part of PARTS) {
  if (selected.length > 0 && !selected.includes(part)) continue
  if (part === 'cluster') await compareOnCluster()
  else if (part === 'batches') await compareBatches()
  else if (part === 'tables') await compareTables()
  else await compareOnServer(part)
  await server.close()
  for (const name of ['store', 'saved', 'saved-random']) {
    rmSync(join(folder, name), {recursive: true, force: true})
  }
}
