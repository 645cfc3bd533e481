// Shows an order system on a real cluster, and fails if a command fails. On a terminal, it waits
// for a key after each step and ends in `nats shell`.
import {spawn} from 'node:child_process'
import {once} from 'node:events'
import {cpSync, mkdtempSync, symlinkSync} from 'node:fs'
import {homedir, tmpdir} from 'node:os'
import {delimiter, dirname, join} from 'node:path'
import {createInterface} from 'node:readline'
import chalk from 'chalk'
import {spawnOnLeash} from './leash.mjs'
import {shellSetup, steps, traffic} from './steps.mjs'

const BIN = join(import.meta.dirname, '..', '..', 'bin', 'nats.js')
const SHOP = join(import.meta.dirname, 'shop')
/** q, Ctrl+C and Ctrl+D. */
const QUIT_KEYS = ['q', '\u0003', '\u0004']
/** These say where nats-server is, or where to download it. */
const SERVER_VARIABLES = ['NATS_SERVER_BIN', 'NATS_SERVER_CACHE', 'NATS_SERVER_RELEASES']

const INVITATION = `The three servers are still running, and new orders keep arriving. Try:

  browse                   find the order that has just failed
  sub orders.> --count 3   print new orders
  exit                     stop the servers
`

const isInteractive = process.stdin.isTTY && process.stdout.isTTY
const home = mkdtempSync(join(tmpdir(), 'nats-demo-'))
const env = createEnvironment()
if (process.env.NO_COLOR) chalk.level = 0

// A closed pipe (`npm run demo | head`) ends the demo.
let isOutputClosed = false
process.stdout.on('error', () => {
  isOutputClosed = true
})

/** The demo neither sees nor changes the user's contexts, and reads no startup file of a shell. */
function createEnvironment() {
  const inherited = Object.entries(process.env).filter(
    ([name]) => !/^(NATS_|BASH_ENV$|ZDOTDIR$)/.test(name) || SERVER_VARIABLES.includes(name),
  )
  return {
    ...Object.fromEntries(inherited),
    HOME: home,
    XDG_CONFIG_HOME: join(home, '.config'),
    // Use the server downloaded earlier.
    XDG_CACHE_HOME: process.env.XDG_CACHE_HOME || join(homedir(), '.cache'),
    PATH: [dirname(process.execPath), process.env.PATH].join(delimiter),
    BIN,
  }
}

function copyShop() {
  for (const name of ['nats', 'order.proto', 'orders.jsonl']) {
    cpSync(join(SHOP, name), join(home, name), {recursive: true})
  }
  // As a link, it finds its packages.
  symlinkSync(join(SHOP, 'billing.mjs'), join(home, 'billing.mjs'))
}

/** Starts a line of shell in which `nats` is this checkout. It ends with the demo at the latest. */
function start(line, output) {
  return spawnOnLeash('bash', ['-c', `nats() { node "$BIN" "$@"; }\n${line}`], {
    cwd: home,
    env,
    ...output,
  })
}

async function run(line, output) {
  const [code] = await once(start(line, output), 'close')
  if (code !== 0) throw new Error(`this command ended with exit code ${code}: ${line}`)
}

/** Resolves to the addresses of the servers. */
async function waitForServers(servers) {
  // Shows the progress of a download.
  servers.stderr.pipe(process.stderr)
  for await (const line of createInterface(servers.stdout)) {
    const urls = line.match(/nats:\/\/[\w.:]+/g)
    if (!urls) continue
    servers.stderr.unpipe().resume()
    return urls
  }
  throw new Error('the servers did not start')
}

async function showStep({title, text, commands}, number) {
  if (isInteractive) console.clear()
  console.log(`${chalk.bold(`${number}/${steps.length} ${title}`)}\n${text}\n`)

  for (const command of commands) {
    console.log(chalk.cyan(`$ ${command}`))
    await run(command, {stdout: 1, stderr: 1})
  }
  if (!isInteractive) console.log()
}

/** Resolves to false if the user wants to quit. */
async function askToContinue() {
  process.stdin.setRawMode(true).resume()
  process.stdout.write(chalk.dim('\nPress any key to continue, or q to quit'))
  const [key] = await once(process.stdin, 'data')
  process.stdin.setRawMode(false).pause()
  process.stdout.cursorTo(0)
  process.stdout.clearLine(0)
  return !QUIT_KEYS.includes(String(key))
}

async function openShell() {
  const silent = {stdout: 'ignore', stderr: 'ignore'}
  await run(shellSetup, silent)
  const clients = traffic.map((line) => start(line, silent))

  console.clear()
  console.log(INVITATION)
  // Ctrl+C is for the shell.
  process.on('SIGINT', () => {})
  await once(spawn(process.execPath, [BIN, 'shell'], {cwd: home, env, stdio: 'inherit'}), 'close')

  for (const client of clients) client.stdin.end()
}

async function showDemo() {
  for (const [index, step] of steps.entries()) {
    await showStep(step, index + 1)
    if (isOutputClosed) return
    if (isInteractive && !(await askToContinue())) return
  }
  if (isInteractive) await openShell()
}

copyShop()
console.error('Starting three servers ...')
// A signal to the process group stops the servers. Then the shell removes the folder.
const servers = start(`trap : TERM
  nats server run --port 0 --cluster 3 --install --context demo
  code=$?; cd /; rm -rf "$HOME"; exit $code`)
const stopped = once(servers, 'exit')

try {
  env.SHOP_SERVERS = (await waitForServers(servers)).join(',')
  await showDemo()
} catch (error) {
  if (!isOutputClosed) {
    console.error(`nats demo: ${error.message}`)
    process.exitCode = 1
  }
} finally {
  servers.stdin.end()
  await stopped
}
