// Compares the time of output into pipes and sockets with that of another build, in interleaved runs.
// Further arguments select command lines by their start.
//
//   npm run bench -- pipes /path/to/other/nats       RUNTIME=node npm run bench -- pipes ../before/bin/nats.js
import {spawn, spawnSync} from 'node:child_process'
import {once} from 'node:events'
import {resolve} from 'node:path'
import {
  BIN,
  compileExecutable,
  env,
  machine,
  median,
  ROUNDS,
  SCALE,
  scaled,
  startServer,
} from './lab.mjs'
import {IS_COMPILED} from './runtime.mjs'

const [path, ...words] = process.argv.slice(2)
if (!path) throw new Error('name the build to compare with: npm run bench -- pipes /path/to/nats')
const own = IS_COMPILED ? [compileExecutable()] : [process.execPath, BIN]
const other = path.endsWith('.js') ? [process.execPath, resolve(path)] : [resolve(path)]

/** Each command line with its runs for one round. */
const CASES = {
  '--version': 30,
  'stream info S': 30,
  'kv get K key-1': 30,
  'stream cat S --raw': 3,
  'stream cat S --json': 3,
  'sub --stream S -T': 3,
  'kv ls K': 3,
  [`request echo hello --count ${scaled(3000)}`]: 3,
  'object get O large --output -': 3,
}

function prepare(line, input) {
  const [file, ...args] = [...own, ...line.split(' ')]
  const {status, stderr} = spawnSync(file, args, {env, input})
  if (status !== 0) throw new Error(`${line}: ${stderr}`)
}

/** Returns the milliseconds until `cat` has read stdout and stderr. */
async function time(program, line, output) {
  const [file, ...args] = [...program, ...line.split(' ')]
  const started = performance.now()
  // Node connects its children with sockets, as systemd does.
  const reader = output === 'socket' && spawn('cat', {stdio: ['pipe', 'ignore', 'ignore']})
  const child = reader
    ? spawn(file, args, {env, stdio: ['ignore', reader.stdin, reader.stdin]})
    : spawn('bash', ['-o', 'pipefail', '-c', '"$@" 2>&1 | cat', '-', file, ...args], {
        env,
        stdio: 'ignore',
      })
  const [code] = await once(child, 'exit')
  if (code !== 0) throw new Error(`${line} exited with ${code}`)
  if (reader) reader.stdin.end()
  return performance.now() - started
}

const {nc, close} = await startServer()
nc.subscribe('echo', {callback: (_, request) => void request.respond(request.data)})
prepare('stream add S --subjects s --defaults')
prepare(`pub s {{Count}}-${'x'.repeat(90)} --count ${scaled(400_000)} --jetstream`)
prepare('kv add K')
prepare(`pub $KV.K.key-{{Count}} value --count ${scaled(200_000)} --jetstream`)
prepare('object add O')
prepare('object put O --name large', Buffer.alloc(scaled(200_000_000), 'a line\n'))

console.log(`${machine}\nThe time of this build divided by that of the other; medians of pairs\n`)
for (const [line, runs] of Object.entries(CASES)) {
  if (words.length > 0 && !words.some((word) => line.startsWith(word))) continue
  const cells = []
  for (const output of ['pipe', 'socket']) {
    const ratios = []
    for (let run = 0; run < runs * ROUNDS * SCALE; run++) {
      ratios.push((await time(own, line, output)) / (await time(other, line, output)))
    }
    cells.push(`${output} ${median(ratios).toFixed(2)}`.padEnd(14))
  }
  console.log(line.padEnd(36) + cells.join(''))
}
await close()
