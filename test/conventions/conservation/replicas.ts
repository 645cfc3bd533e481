// Changes the replicas of many streams at once, and counts the messages on each replica afterwards.
// No consumer reads anything, so each replica must have all that was stored.

import {setTimeout as sleep} from 'node:timers/promises'
import {isDeepStrictEqual} from 'node:util'
import type {Result} from '#support/run/cli.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {hasFix} from '#support/servers/fixes.ts'
import {waitForPlacement} from '#support/servers/server.ts'
import {type System, startSystem} from '#support/servers/system.ts'

/** The servers with each tag. A stream begins on `first1`, `first2` or `first3`. */
const TAGS: Record<string, string[]> = {
  first1: ['N1'],
  first2: ['N1', 'N2'],
  first3: ['N1', 'N2', 'N3'],
  middle3: ['N2', 'N3', 'N4'],
  last3: ['N3', 'N4', 'N5'],
  last2: ['N4', 'N5'],
  last1: ['N5'],
}
const BACKLOG = 100
const PUBLISH_EVERY_MS = 300
const POLL_MS = 500
/** Each command is a process, and the servers need the processors too. */
const AT_ONCE = 4
/** For a move to end, and again for the replicas to get the last message. */
const MAX_WAIT_MS = 90_000

const WARNING = /\bwarning: .*can delete unread messages/i
/** A server that is down cannot name its streams. */
const UNNAMED = /\bwarning: .*an interest stream with two replicas can lack unread messages/i
const REFUSAL = /\berror: .*would probably delete unread messages/
/** `apply` reports a refusal like any change that failed, with the exit code 9. */
const NOT_APPLIED =
  /would probably delete unread messages.*\n(.*\n)*.*\berror: 1 of 1 change not applied/

/** A kind of stream. */
export type Shape = {
  retention: 'limits' | 'interest' | 'workqueue'
  /** Default: a stream with subjects. */
  kind?: 'mirror' | 'source' | 'bucket' | 'object store'
  /** With `late`, the stream is empty until the command has ended. */
  publisher?: 'running' | 'late'
}

/** A change of the replicas. */
export type Move = {
  title: string
  /** The number of replicas before, and after if that differs. */
  replicas: [before: number, after?: number]
  /** Whether the servers have carried it out. Default: if the number of replicas is right. */
  isDone?(now: Placed, stream: Stream): boolean
}

export type Placed = {
  config: {num_replicas: number; placement?: {cluster?: string}}
  leader: string
  servers: string[]
}

export type Stream = {
  name: string
  shape: Shape
  move: Move
  before: Placed
  /** Where to publish. For a mirror or a source, that is a subject of its origin. */
  subject: string
  /** The number of messages that the servers have acknowledged. */
  stored: number
}

type Cluster = System & {client: Client}

export type Outcome = {
  stream: Stream
  result: Result
  verdict: 'refused' | 'warned' | 'silent'
  /** Missing if the move did not end. */
  after?: Placed
  /** The number of messages on each server that should have a replica. */
  counts: Record<string, number>
}

/** Starts N1 to N5. The client uses N5, which no test removes. */
export async function startTaggedCluster(): Promise<Cluster> {
  const tagsOf = (name: string) => Object.keys(TAGS).filter((tag) => TAGS[tag]!.includes(name))
  const system = await startSystem({
    clusters: {C1: 5},
    config: (name) => `server_tags: ${JSON.stringify(tagsOf(name))}`,
  })
  await waitForPlacement(system.appUrl, 5)
  return {...system, client: await connectTo(system.appUrl.split(',').at(-1)!)}
}

export const isOnTag = (tag: string) => (now: Placed) => isDeepStrictEqual(now.servers, TAGS[tag])

/** Creates a stream for each pair. Those without a late publisher have a backlog. */
export function createStreams({client}: Cluster, pairs: [Move, Shape][]): Promise<Stream[]> {
  return mapSome([...pairs.entries()], 4 * AT_ONCE, async ([index, [move, shape]]) => {
    const [replicas] = move.replicas
    const {name, subject, settings} = await prepareShape(client, `S${index}`, shape)
    const config = {name, retention: shape.retention, num_replicas: replicas, ...settings}
    await client.api(`STREAM.CREATE.${name}`, {...config, placement: {tags: [`first${replicas}`]}})
    if (shape.kind !== 'bucket' && shape.kind !== 'object store') {
      await client.api(`CONSUMER.CREATE.${name}.AUDIT`, {
        stream_name: name,
        config: {durable_name: 'AUDIT', ack_policy: 'explicit'},
      })
    }

    // The tag has chosen the servers, and would now keep the stream from leaving them.
    await client.api(`STREAM.UPDATE.${name}`, config)
    const stored = shape.publisher === 'late' ? 0 : BACKLOG
    await client.store(Array.from({length: stored}, (_, i) => ({subject: `${subject}.${i}`})))

    let before: Placed | undefined
    await until(async () => {
      before = await readPlaced(client, name, stored)
      return before !== undefined && !before.config.placement
    })
    return {name, shape, move, before: before!, subject, stored}
  })
}

async function prepareShape(client: Client, id: string, {kind}: Shape) {
  if (kind === 'mirror' || kind === 'source') {
    const origin = {name: `ORIGIN_${id}`}
    await client.createStream(origin.name, {subjects: [`${id}.>`], placement: {tags: ['last1']}})
    const settings = kind === 'mirror' ? {mirror: origin} : {sources: [origin]}
    return {name: id, subject: id, settings}
  }

  const store = {discard: 'new', allow_rollup_hdrs: true, allow_direct: true}
  if (kind === 'bucket') {
    const settings = {
      ...store,
      subjects: [`$KV.${id}.>`],
      max_msgs_per_subject: 1,
      deny_delete: true,
    }
    return {name: `KV_${id}`, subject: `$KV.${id}`, settings}
  }
  if (kind === 'object store') {
    const settings = {...store, subjects: [`$O.${id}.C.>`, `$O.${id}.M.>`]}
    return {name: `OBJ_${id}`, subject: `$O.${id}.C`, settings}
  }
  return {name: id, subject: id, settings: {subjects: [`${id}.>`]}}
}

/** Runs a command for each stream, and counts when its move has ended. */
export function moveEach(
  cluster: Cluster,
  streams: Stream[],
  run: (stream: Stream) => Promise<Result>,
): Promise<Outcome[]> {
  const inTurn = limitTo(AT_ONCE)
  return observe(cluster, streams, (stream, begin) =>
    inTurn(() => {
      begin()
      return run(stream)
    }),
  )
}

/** Runs one command that moves all streams, and counts when their moves have ended. */
export function moveAll(
  cluster: Cluster,
  streams: Stream[],
  run: () => Promise<Result>,
): Promise<Outcome[]> {
  let result: Promise<Result> | undefined
  return observe(cluster, streams, (_, begin) => {
    begin()
    result ??= run()
    return result
  })
}

async function observe(
  cluster: Cluster,
  streams: Stream[],
  run: (stream: Stream, begin: () => void) => Promise<Result>,
): Promise<Outcome[]> {
  const {client} = cluster
  const outcomes = await Promise.all(
    streams.map(async (stream): Promise<Outcome> => {
      const publisher = new Publisher(client, stream)
      const result = await run(stream, () => {
        if (stream.shape.publisher === 'running') publisher.start()
      })
      if (stream.shape.publisher === 'late') publisher.start()

      const verdict = readVerdict(result, stream)
      const after = result.code === 0 ? await waitForEnd(client, stream) : stream.before
      await publisher.stop()
      if (after && stopsCopying(cluster, stream)) {
        await client.api(`STREAM.LEADER.STEPDOWN.${stream.name}`)
      }
      return {stream, result, verdict, after, counts: {}}
    }),
  )

  // A replica may lack the last messages for a moment, and a mirror for some seconds.
  await poll(async () => {
    const states = await readReplicas(cluster)
    const areFinal = outcomes.map(async (outcome) => {
      const {stream, verdict} = outcome
      if (!outcome.after) return true
      const now = await readPlaced(client, stream.name)
      if (!now) return false

      const replicas = now.servers.map((server) => ({
        server,
        ...states.get(`${server} ${stream.name}`),
      }))
      outcome.after = now
      outcome.counts = Object.fromEntries(
        replicas.map(({server, messages = 0}) => [server, messages]),
      )
      return verdict === 'warned' || replicas.every(({messages = 0}) => messages >= stream.stored)
    })
    return (await Promise.all(areFinal)).every(Boolean)
  })
  return outcomes
}

/**
 * On server 2.15.1, such a stream copies nothing more from its origin after it gets more than one
 * replica, until it has another leader. The origin keeps the messages, so they must all arrive.
 */
function stopsCopying({servers}: Cluster, {shape, move}: Stream): boolean {
  const [before, after = before] = move.replicas
  const copies = shape.kind === 'mirror' || shape.kind === 'source'
  const isAffected = copies && shape.retention !== 'limits' && before === 1 && after > 1
  return isAffected && !hasFix(servers[0]!, ['2.15.4'])
}

function readVerdict({stderr, code}: Result, {name, shape, move}: Stream): Outcome['verdict'] {
  if (code === 1 && REFUSAL.test(stderr)) return 'refused'
  if (code === 9 && NOT_APPLIED.test(stderr)) return 'refused'
  const isInterestPair = shape.retention === 'interest' && move.replicas[0] === 2
  if (isInterestPair && UNNAMED.test(stderr)) return 'warned'
  const names = new RegExp(`\\b${name}\\b`)
  const isWarned = stderr.split('\n').some((line) => WARNING.test(line) && names.test(line))
  return isWarned ? 'warned' : 'silent'
}

async function waitForEnd(client: Client, stream: Stream): Promise<Placed | undefined> {
  const {replicas, isDone = () => true} = stream.move
  return poll(async () => {
    const now = await readPlaced(client, stream.name)
    return now && now.servers.length === replicas.at(-1) && isDone(now, stream) ? now : undefined
  })
}

/** Undefined during a move or an election, while a replica is behind, or with too few messages. */
async function readPlaced(client: Client, name: string, messages = 0): Promise<Placed | undefined> {
  type Info = Pick<Placed, 'config'> & {
    state: {messages: number}
    cluster?: {leader?: string; desired?: object; replicas?: {name: string; current: boolean}[]}
  }
  // `client.api` would wait for the publishers to pause.
  const reply = await client.nc
    .request(`$JS.API.STREAM.INFO.${name}`, '', {timeout: 2000})
    .catch(() => undefined)
  if (!reply) return undefined

  const {config, state, cluster: {leader, desired, replicas = []} = {}} = reply.json<Info>()
  if (!leader || desired || !replicas.every(({current}) => current)) return undefined
  if (state.messages < messages) return undefined
  return {config, leader, servers: [leader, ...replicas.map((replica) => replica.name)].sort()}
}

type State = {messages: number}

/** What each running server has itself, by `SERVER STREAM`. The API shows only the leader's. */
async function readReplicas({servers}: Cluster): Promise<Map<string, State>> {
  type Report = {account_details?: {stream_detail?: {name: string; state: State}[]}[]}
  const states = new Map<string, State>()
  for (const server of servers) {
    const response = await fetch(`${server.httpUrl}/jsz?accounts=true&streams=true`)
    const {account_details: accounts = []} = (await response.json()) as Report
    for (const {name, state} of accounts.flatMap((account) => account.stream_detail ?? [])) {
      states.set(`${server.name} ${name}`, state)
    }
  }
  return states
}

/** Adds to `stream.stored` what is acknowledged. */
class Publisher {
  private readonly client: Client
  private readonly stream: Stream
  private isStopped = false
  private ended: Promise<void> | undefined

  constructor(client: Client, stream: Stream) {
    this.client = client
    this.stream = stream
  }

  start(): void {
    this.ended = this.publish()
    // `stop` reports the failure.
    this.ended.catch(() => {})
  }

  async stop(): Promise<void> {
    this.isStopped = true
    await this.ended
  }

  private async publish(): Promise<void> {
    const {client, stream} = this
    do {
      await client.storeDuringFailover(`${stream.subject}.${stream.stored}`, 1)
      stream.stored++
      await sleep(PUBLISH_EVERY_MS)
    } while (!this.isStopped)
  }
}

/** What is wrong with an outcome, each as a line that names the row of the table. */
export function findFaults({stream, result, verdict, after, counts}: Outcome): string[] {
  const {shape, move, before, stored} = stream
  const faults: string[] = []
  if (verdict !== 'refused' && result.code !== 0) {
    faults.push(`exit code ${result.code}: ${result.stderr}`)
  }
  if (verdict !== 'silent' && shape.retention !== 'interest') faults.push(`${verdict} needlessly`)
  if (verdict === 'refused' && !isSamePlace(before, after)) faults.push('refused, but changed')

  const found = Object.values(counts)
  if (found.length === 0) faults.push('the move did not end')
  if (verdict !== 'warned' && found.some((count) => count < stored)) {
    faults.push(`${verdict}, but of ${stored} messages the replicas have ${JSON.stringify(counts)}`)
  }

  const row = `${move.title}, ${move.replicas.join(' to ')} replicas, ${Object.values(shape).join(' ')}`
  return faults.map((fault) => `${row} (${stream.name}): ${fault}`)
}

const isSamePlace = (before: Placed, after?: Placed) =>
  isDeepStrictEqual([before.config, before.servers], [after?.config, after?.servers])

/** Unlike `until`, it asks rarely, and returns undefined in the end: the other rows still count. */
async function poll<T>(read: () => Promise<T>): Promise<T | undefined> {
  for (const end = Date.now() + MAX_WAIT_MS; Date.now() < end; await sleep(POLL_MS)) {
    const found = await read()
    if (found) return found
  }
  return undefined
}

/** Returns a function that runs at most this many tasks at a time. */
function limitTo(count: number) {
  const lanes: Promise<unknown>[] = Array(count).fill(Promise.resolve())
  let next = 0
  return <T>(task: () => Promise<T>): Promise<T> => {
    const lane = next++ % count
    const result = lanes[lane]!.then(task)
    lanes[lane] = result
    return result
  }
}

function mapSome<T, R>(items: T[], count: number, task: (item: T) => Promise<R>): Promise<R[]> {
  const inTurn = limitTo(count)
  return Promise.all(items.map((item) => inTurn(() => task(item))))
}
