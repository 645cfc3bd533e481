// Logins and stores with Ed25519 and with ML-DSA keys. The login with ML-DSA needs nats-server 2.15.4.
//
//   npm run bench -- auth        USERS=1000 COMPARE=other/nats npm run bench -- auth
import {spawn, spawnSync} from 'node:child_process'
import {once} from 'node:events'
import {mkdirSync} from 'node:fs'
import {join, resolve} from 'node:path'
import {compileExecutable, env, folder, machine, median} from './lab.mjs'

const ROUNDS = Number(process.env.ROUNDS ?? 15)
const USERS = Number(process.env.USERS ?? 1000)
const executable = compileExecutable()!

type Subject = {name: string; program: string; algorithm: string}
const SUBJECTS: Subject[] = [
  {name: 'Ed25519', program: executable, algorithm: 'ed25519'},
  {name: 'ML-DSA-44', program: executable, algorithm: 'mldsa44'},
  {name: 'ML-DSA-87', program: executable, algorithm: 'mldsa87'},
]
if (process.env.COMPARE) {
  SUBJECTS.push({
    name: 'other, Ed25519',
    program: resolve(process.env.COMPARE),
    algorithm: 'ed25519',
  })
}

/** Each subject has a store of its own. */
function getOptions({name}: Subject) {
  const home = join(folder, name)
  mkdirSync(home, {recursive: true})
  return {cwd: home, env: {...env, HOME: home, XDG_DATA_HOME: ''}}
}

/** @returns the milliseconds that the command takes */
function run(subject: Subject, line: string, {program = subject.program, input = ''} = {}): number {
  const start = performance.now()
  const {status, stderr} = spawnSync(program, line.split(' '), {
    ...getOptions(subject),
    input,
    stdio: ['pipe', 'ignore', 'pipe'],
    maxBuffer: Infinity,
  })
  if (status !== 0) throw new Error(`${line} ended with exit code ${status}: ${stderr}`)
  return performance.now() - start
}

function report(title: string, measure: (subject: Subject, round: number) => number): void {
  const rounds = Array.from({length: ROUNDS}, (_, round) =>
    SUBJECTS.map((one) => measure(one, round)),
  )
  const medians: number[] = SUBJECTS.map((_, i) => median(rounds.map((times) => times[i])))
  const cells = medians.map((time) => `${time.toFixed(0)} ms ${(time / medians[0]!).toFixed(2)}x`)
  console.log(title.padEnd(32) + cells.map((cell) => cell.padStart(17)).join(''))
}

async function startServer(subject: Subject) {
  const args = 'server run --operator O --port 0 --install --json'.split(' ')
  const host = spawn(executable, args, {
    ...getOptions(subject),
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  process.on('exit', () => host.kill())
  const failed = once(host, 'exit').then(() => {
    throw new Error(`no server accepts the operator with ${subject.name}`)
  })
  const [line] = await Promise.race([once(host.stdout, 'data'), failed])
  return String(JSON.parse(String(line)).servers[0].url)
}

function timeStore(size: string): void {
  for (const line of [
    'auth user ls APP',
    'auth check',
    'auth account info APP',
    'auth user info app APP',
  ]) {
    report(`${line.replace(' APP', '')}, ${size}`, (subject) => run(subject, line))
  }
  report(`auth user add, ${size}`, (subject, round) =>
    run(subject, `auth user add new${size}-${round} APP --defaults`),
  )
}

console.log(
  `${machine}, medians of ${ROUNDS} interleaved runs, and their ratios to the first column\n`,
)
console.log(' '.repeat(32) + SUBJECTS.map(({name}) => name.padStart(17)).join(''))

const urls = new Map<Subject, string>()
for (const subject of SUBJECTS) {
  run(subject, `auth init O --alg ${subject.algorithm}`, {program: executable})
  run(subject, 'auth user credential app.creds app APP')
  urls.set(subject, await startServer(subject))
}
report('pub', (subject) =>
  run(subject, `pub a b --no-context --server ${urls.get(subject)} --creds app.creds`),
)

timeStore('1')
const input = Array.from({length: USERS}, (_, i) => `auth user add user${i} APP --defaults\n`).join(
  '',
)
for (const subject of SUBJECTS) run(subject, 'shell', {program: executable, input})
timeStore(String(USERS))
process.exit()
