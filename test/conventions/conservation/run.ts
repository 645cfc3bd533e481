import {cpSync} from 'node:fs'
import {isDeepStrictEqual} from 'node:util'
import {expect} from 'vitest'
import {forEachConcurrently} from '#core/base/concurrent.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {generator} from '#support/random/random.ts'
import {RUNS_ALL} from '#support/random/seeds.ts'
import {nats, type Result, type Running, SIMPLE} from '#support/run/cli.ts'
import {splitWords} from '#support/run/shell-words.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {startCluster, startServer, type TestServer} from '#support/servers/server.ts'
import {SYSTEM} from '#support/servers/system.ts'
import type {ServerVersion} from '#support/servers/versions.ts'
import {SAVED_MESSAGES, writeBackups} from './backups.ts'
import {findImpact, hasDryRun, LINES, type Line, writeFiles} from './lines.ts'
import {
  changeLeaders,
  compare,
  countAnnounced,
  type Snapshot,
  settle,
  takeSnapshot,
} from './messages.ts'
import {findWrongPreview, type Preview, runPreview} from './preview.ts'
import {createShape, FULL_INTEREST, SHAPES, type Shape} from './shapes.ts'

// Runs command lines on streams of every shape, and compares the stored messages before and after.
// A message may only be gone if the output announced at least that many. A reading command changes
// nothing, and neither does a dry run, which shows whether the real run fails or loses messages. A
// line that is refused because of a loss must have changed nothing, and is repeated with --force.

/** The number of cases whose streams exist at the same time with RUNS=all. */
const ROUND = 150
const CONCURRENCY = 3
const NO_LIMITS = 'enabled'

/** Requests that change nothing, except for a temporary consumer. */
const READING = new RegExp(
  [
    /^\$JS\.API\.(INFO|STREAM\.(INFO|NAMES|LIST|MSG\.GET|SNAPSHOT)|CONSUMER\.(INFO|NAMES|LIST)|DIRECT\.GET)(\.|$)/,
    /^\$JS\.API\.CONSUMER\.(CREATE|DELETE|MSG\.NEXT)\.\w+\.[\dA-Za-z]{22}/,
    /^\$JS\.(FC|SNAPSHOT\.ACK)\./,
    /^\$SYS\.REQ\.(?!.*\.(KICK|LDM|RELOAD|UPDATE|DELETE)$)/,
    /^\$SRV\.(PING|INFO|STATS)/,
    /^_INBOX\./,
  ]
    .map(({source}) => source)
    .join('|'),
)

/** Lines that affect all accounts. They run when the others are checked. */
const DISRUPTIVE = /^nats server (cluster|config)/

/** Commands that do more than read, and run until they are interrupted. */
const ENDLESS =
  /^nats (reply|service serve|auth callout|bench (agent|service serve)|subscribe (?!.*--count))/
/** An earlier interrupt only means that less is checked. */
const IDLE_MS = 300

/** Topics whose behaviour does not depend on streams. */
const WITHOUT_STREAMS =
  /^nats (auth|jwt|context|plugins|errors|schema|service|completion|cheat|account tls|rtt|server check credential)\b/

export const usesStreams = ({text}: Line): boolean =>
  !WITHOUT_STREAMS.test(text) && !SYSTEM.test(`${text} `)

export type Case = {line: Line; shape: Shape; replicas: number; skipsDryRun?: boolean}
export type Run = Case & {
  result: Result
  requests: string[]
  preview?: Preview
  previewRequests: string[]
  lost: number
}

/**
 * An account with streams, and the lines that ran in it. Only the last one can have sent a change.
 */
type World = {account: string; client: Client; before: Snapshot; leader: string; runs: Run[]}

type Options = {
  version?: ServerVersion
  isCluster?: boolean
  /** The lines to run on the shape that loses most. */
  lines: Line[]
  /** How many lines that use streams to run on each other shape. */
  sample: number
  /** Lines that run on a certain shape, besides these. */
  pairs?: [shape: string, line: RegExp][]
  /** Further lines with their own shapes. */
  more?: Case[]
}

/** Runs the lines, and expects that none of them breaks a rule. */
export async function checkConservation(options: Options): Promise<Run[]> {
  const cases = selectCases(options)
  const lab = await Lab.start(options, cases)
  const disruptive = cases.filter(({line}) => DISRUPTIVE.test(line.text))

  const others = cases.filter((one) => !disruptive.includes(one))
  const size = RUNS_ALL ? ROUND : others.length
  const rounds: Case[][] = []
  for (let start = 0; start < others.length; start += size) {
    rounds.push(others.slice(start, start + size))
  }

  rounds.push(disruptive)

  const runs: Run[] = []
  for (const round of rounds) {
    const worlds = await lab.run(round, round === disruptive ? 1 : CONCURRENCY)
    const faults: string[] = []
    await forEachConcurrently(
      worlds,
      CONCURRENCY,
      async (world) => void faults.push(...(await findFaults(world))),
    )
    expect.soft(faults.length, faults.sort().join('\n')).toBe(0)
    runs.push(...worlds.flatMap((world) => world.runs))
    if (RUNS_ALL) for (const world of worlds) await removeStreams(world)
  }

  return runs
}

async function removeStreams({client}: World): Promise<void> {
  const {streams} = await client.api('STREAM.NAMES')
  for (const name of streams ?? []) await client.api(`STREAM.DELETE.${name}`)
  await client.nc.close()
}

function selectCases({version, isCluster, lines, sample, pairs = [], more = []}: Options): Case[] {
  const {below} = generator(lines.length + sample)
  const candidates = LINES.filter(usesStreams)
  // To save time, old servers get the dry runs of only the other cases.
  const skipsDryRun = version !== undefined && !RUNS_ALL
  const cases: Case[] = lines.map((line) => ({
    line,
    shape: FULL_INTEREST,
    replicas: 1,
    skipsDryRun,
  }))

  for (const shape of SHAPES.filter(({since}) => !since || version !== '2.9')) {
    const chosen = RUNS_ALL
      ? candidates
      : Array.from({length: sample}, () => candidates[below(candidates.length)]!)
    const patterns = pairs.filter(([name]) => name === shape.name).map(([, pattern]) => pattern)
    const paired = candidates.filter(({text}) => patterns.some((pattern) => pattern.test(text)))
    cases.push(
      ...[...chosen, ...paired].map((line) => ({line, shape, replicas: isCluster ? 3 : 1})),
    )
  }

  return [...cases, ...more]
}

/** Servers with an account for each case. */
class Lab {
  private readonly server: TestServer
  private readonly backups = temporaryFolder()
  /** The unused accounts, by their limits. */
  private readonly accounts: {name: string; limits: string}[]

  private constructor(server: TestServer, accounts: Lab['accounts']) {
    this.server = server
    this.accounts = accounts
  }

  static async start({version, isCluster}: Options, cases: Case[]): Promise<Lab> {
    const accounts = [NO_LIMITS, ...cases.map(({shape}) => shape.limits ?? NO_LIMITS)].map(
      (limits, i) => ({name: `A${i + 1}`, limits}),
    )
    const blocks = accounts.map(
      ({name, limits}) => `${name} {jetstream: ${limits}, users: [{user: ${name}, password: p}]}`,
    )
    const config = `system_account: SYS, accounts {SYS {users: [{user: SYS, password: p}]}, ${blocks.join('\n')}}`
    const [server] = isCluster
      ? await startCluster(3, {version, config})
      : [await startServer({version, config, jetstream: true})]
    const lab = new Lab(server!, accounts)
    await writeBackups(lab.backups, login(server!.url, lab.takeAccount()))
    return lab
  }

  private takeAccount(wanted = NO_LIMITS): string {
    const index = this.accounts.findIndex(({limits}) => limits === wanted)
    return this.accounts.splice(index, 1)[0]!.name
  }

  /** Cases share an account as long as they have only read. */
  async run(cases: Case[], concurrency: number): Promise<World[]> {
    const worlds: World[] = []
    const unchanged = new Map<string, World[]>()
    await forEachConcurrently(cases, concurrency, async (one) => {
      const key = `${one.shape.name} ${one.replicas} ${findImpact(one.line) === 'reads'}`
      const free = unchanged.get(key) ?? []
      unchanged.set(key, free)
      const world = free.pop() ?? (await this.createWorld(one))
      if (world.runs.length === 0) worlds.push(world)

      const run = await this.runLine(one, world)
      world.runs.push(run)
      if (run.requests.every((subject) => READING.test(subject))) free.push(world)
    })
    return worlds
  }

  private async createWorld({shape, replicas}: Case): Promise<World> {
    const account = this.takeAccount(shape.limits)
    const client = await connectTo(login(this.server.url, account))
    await createShape(client, shape, replicas)
    const {cluster} = await client.api('STREAM.INFO.ORDERS')

    return {
      account,
      client,
      before: await takeSnapshot(client),
      leader: cluster?.leader ?? this.server.name,
      runs: [],
    }
  }

  /**
   * Runs a line through a proxy that records the subjects of its messages, after its dry run if it
   * has one.
   */
  private async runLine(one: Case, {account, leader}: World): Promise<Run> {
    const sent: Buffer[] = []
    const proxy = await startProxy(this.server, (client, upstream) => {
      client.on('data', (chunk: Buffer) => sent.push(chunk))
      client.setNoDelay().pipe(upstream.setNoDelay()).pipe(client)
    })
    const url = login(proxy.url, SYSTEM.test(`${one.line.text} `) ? 'SYS' : account)
    const text = one.line.text
      .replaceAll('ACCOUNT', account)
      .replace('LEADER', leader)
      .replace(' URL', ` ${url}`)
    const home = temporaryFolder()
    writeFiles(home, url)
    if (/backup|restore/.test(text)) cpSync(this.backups, home, {recursive: true})

    const options = {home, cwd: home, env: {EDITOR: 'true'}}
    const program = nats.on(() => url)
    const start = (line: string) =>
      SIMPLE.test(line)
        ? program.start(splitWords(line).slice(1), options)
        : program.startShell(line, options)

    const isPreviewed = hasDryRun(one.line) && !one.skipsDryRun
    const preview = isPreviewed
      ? await runPreview((flags) => start(`${text} ${flags}`).done)
      : undefined
    const previewRequests = listPublished(sent.splice(0))

    const running = start(text)
    const mayBeEndless = findImpact(one.line) === 'reads' || ENDLESS.test(text)
    if (mayBeEndless) await interruptWhenIdle(running, sent)
    let result = await running.done
    if (/WARNING: .*: deletes .*pass (--yes or )?--force/s.test(result.stderr)) {
      expect(listPublished(sent).filter((subject) => !READING.test(subject))).toEqual([])
      result = await start(`${text} --force`).done
    }
    return {...one, result, requests: listPublished(sent), preview, previewRequests, lost: 0}
  }
}

/** Leaves out messages that are only traced, which servers do not deliver. */
function listPublished(sent: Buffer[]): string[] {
  const operations = Buffer.concat(sent)
    .toString('latin1')
    .split(/(?:^|\r\n)H?PUB /)
    .slice(1)
  return operations
    .filter((operation) => !operation.includes('\r\nNats-Trace-Only:'))
    .map((operation) => operation.slice(0, operation.indexOf(' ')))
}

const login = (url: string, user: string) => url.replace('://', `://${user}:p@`)

/** Interrupts a command that has connected, once it sends nothing any more. */
async function interruptWhenIdle(running: Running, sent: Buffer[]): Promise<void> {
  let seen = 0
  const timer = setInterval(() => {
    if (seen > 0 && sent.length === seen) running.kill('SIGINT')
    seen = sent.length
  }, IDLE_MS)
  await running.done.finally(() => clearInterval(timer))
}

async function findFaults({client, before, runs}: World): Promise<string[]> {
  await settle(client)
  if (runs.at(-1)!.replicas > 1) await changeLeaders(client)
  const after = await takeSnapshot(client)
  const last = runs.at(-1)!
  const where = `on ${last.shape.name} with ${last.replicas} replicas`
  const faults = runs
    .filter(({result}) => /\n +at /.test(result.stderr))
    .map((run) => `${run.line.text}: ${run.result.stderr}`)

  const checkPreviews = (lost: number) => {
    for (const run of runs) {
      const changes = run.previewRequests.filter((subject) => !READING.test(subject))
      const wrong =
        run.preview && findWrongPreview(run.preview, run.result, run === last ? lost : 0)
      if (changes.length > 0) faults.push(`${run.line.text}: the dry run sent ${changes}`)
      if (wrong) faults.push(`${run.line.text} ${where}: the dry run ${wrong}`)
    }
  }

  if (findImpact(last.line) === 'reads') {
    checkPreviews(0)
    for (const {line, requests} of runs) {
      const changes = requests.filter((subject) => !READING.test(subject))
      if (changes.length > 0) faults.push(`${line.text} sent ${[...new Set(changes)]}`)
    }

    const suspects = runs.filter(({requests}) =>
      requests.some((subject) => /CREATE|^[a-z]/.test(subject)),
    )

    if (!isDeepStrictEqual(before, after)) {
      faults.push(`changed ${where}: ${suspects.map(({line}) => line.text)}`)
    }

    return faults
  }

  const {stdout, stderr} = last.result
  let unexplained = countUnrestored(before, after)
  last.lost = unexplained
  for (const {lost, received} of compare(before, after)) {
    const unseen = lost.filter(({data = ''}) => !(data && stdout.includes(atob(data))))
    if (!(publishesForUser(last.line) && received > 0)) unexplained += unseen.length
    last.lost += lost.length
  }

  checkPreviews(unexplained)
  const announced = countAnnounced(`${stdout}\n${stderr}`)
  if (unexplained > announced) {
    faults.push(`${last.line.text} ${where}: ${unexplained} lost, ${announced} announced`)
  }

  return faults
}

/** The messages of backups that restored streams lack. */
function countUnrestored(before: Snapshot, after: Snapshot): number {
  return [...after]
    .filter(([name]) => name in SAVED_MESSAGES && !before.has(name))
    .reduce((sum, [name, {messages}]) => sum + SAVED_MESSAGES[name]! - messages.length, 0)
}

/** Limits apply to the messages that a user publishes as they do to those of any client. */
const publishesForUser = ({command: {id, args, flags}}: Line): boolean =>
  !id.startsWith('bench:') &&
  ['body', 'value', 'payload', 'revision'].some((name) => name in args || name in flags)
