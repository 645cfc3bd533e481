import {
  type ConnectionOptions,
  connect,
  createInbox,
  headers,
  type Msg,
  type NatsConnection,
  type RequestOptions,
} from '@nats-io/transport-node'
import {atEnd} from '../lifetime.ts'
import {waitForRoutes} from './routes.ts'
import {isConnected, settle, trackClient} from './settle.ts'
import {until} from './until.ts'

export {until}

export type ToPublish = {
  subject: string
  data?: string | Uint8Array
  reply?: string
  headers?: [string, string][]
}
export type ToStore = {
  subject: string
  body?: string | Uint8Array
  headers?: Record<string, string>
}

/**
 * Connects with nats.js to prepare and check data. Closed at the end of the test, or of the file.
 *
 * @param url one or several servers like NATS_URL; the user and password of the first are used
 */
export async function connectTo(url: string, options: ConnectionOptions = {}): Promise<Client> {
  const servers = url.split(',')
  const {username: user, password: pass} = new URL(servers[0]!)
  const login = user ? {user, pass} : {}
  const nc = await connect({
    servers,
    maxReconnectAttempts: -1,
    reconnectTimeWait: 100,
    ...login,
    ...options,
  })
  atEnd(() => nc.close())
  trackClient(nc)

  // The default of nats.js is one second, which a busy machine can exceed.
  const request = nc.request.bind(nc)
  nc.request = (subject, data, given = {timeout: 10_000}) => request(subject, data, given)
  return new Client(nc, {...login, ...options})
}

/** Waits until `start` calls its callback. */
const within = (ms: number, start: (resolve: () => void) => void): Promise<void> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`not acknowledged within ${ms}ms`)), ms)
    start(() => {
      clearTimeout(timer)
      resolve()
    })
  })

/** Temporary errors of a cluster that has just started or is electing a leader. */
const NOT_YET =
  /no suitable peers|peer offline|insufficient resources|temporarily unavailable|no responders|timeout/i

/** Repeats a request until the cluster gives an answer that is accepted, or a lasting error. */
async function waitForCluster<T>(send: () => Promise<T>, accept = (_: T) => true): Promise<T> {
  let answer!: T
  await until(async () => {
    try {
      answer = await send()
      return accept(answer)
    } catch (error) {
      if (!NOT_YET.test((error as Error).message)) throw error
      return false
    }
  })
  return answer
}

type Answer = {error?: {description: string}; cluster?: {leader?: string; replicas?: unknown[]}}

/** During an election, a follower can answer for a stream or consumer. */
const hasLeader = ({cluster}: Answer) => !cluster?.replicas || Boolean(cluster.leader)

const isReconnecting = (nc: NatsConnection): boolean => !nc.isClosed() && !isConnected(nc)

/** Requests that change nothing, so they can be repeated. */
const READING = /^(INFO|\w+\.(INFO|NAMES|LIST|MSG\.GET))\b/

export class Client {
  readonly nc: NatsConnection
  private readonly login: ConnectionOptions

  constructor(nc: NatsConnection, login: ConnectionOptions = {}) {
    this.nc = nc
    this.login = login
  }

  /** Publishes a message and waits until the server has received it. */
  readonly publish = async (...messages: ToPublish[]): Promise<void> => {
    for (const {subject, data, reply, headers: list = []} of messages) {
      const block = list.length > 0 ? headers() : undefined
      for (const [name, value] of list) block!.append(name, value)
      this.nc.publish(subject, data, {reply, headers: block})
    }
    await this.nc.flush()
  }

  /** Waits until all servers of this cluster know the present subscriptions of this account. */
  readonly waitForRoutes = (): Promise<void> => waitForRoutes(this.nc, this.login)

  /** Collects all messages on a subject from now on. */
  readonly listen = async (subject: string): Promise<Inbox> => {
    const inbox = new Inbox()
    const subscription = this.nc.subscribe(subject, {
      callback: (error, msg) => {
        if (error) throw error
        inbox.take(msg)
      },
    })

    // Messages of other tests on the subject would keep this process busy.
    atEnd(() => this.nc.isClosed() || subscription.unsubscribe())
    await this.nc.flush()
    return inbox
  }

  /**
   * Sends a request to the JetStream API and throws its errors. On a cluster, a request that
   * reads or creates something waits for a leader.
   */
  // biome-ignore lint/suspicious/noExplicitAny: the answers are of many shapes
  readonly api = async (subject: string, payload?: object): Promise<any> => {
    const send = async (timeout: number) => {
      // nats.js discards what was sent during an outage when it tries to reconnect.
      if (isReconnecting(this.nc)) await until(() => !isReconnecting(this.nc))
      const body = payload ? JSON.stringify(payload) : ''
      const reply = await this.nc.request(`$JS.API.${subject}`, body, {timeout})
      const answer = reply.json<Answer>()
      if (answer.error) throw new Error(`${subject}: ${answer.error.description}`)
      return answer
    }

    const stream = /\.CREATE\.([^.]+)/.exec(subject)?.[1]
    if (stream) return this.create(stream, () => send(3000))
    if (!READING.test(subject)) return send(10_000)

    await settle()
    return this.nc.info?.cluster ? waitForCluster(() => send(3000), hasLeader) : send(10_000)
  }

  /** The name of the server that leads a stream, or its consumer. It waits for an election. */
  readonly leaderOf = async (stream: string, consumer?: string): Promise<string> => {
    const subject = consumer ? `CONSUMER.INFO.${stream}.${consumer}` : `STREAM.INFO.${stream}`
    return (await this.api(subject)).cluster.leader
  }

  /**
   * Creates a stream, a bucket or a consumer, and waits until every running server reaches it. It
   * tries again if servers have just started: replicas may not be possible yet, or the response is
   * lost. `api` and `createStream` use it.
   *
   * @param stream the stream that `send` creates, or adds a consumer to
   */
  readonly create = async <T>(stream: string, send: () => Promise<T>): Promise<T> => {
    const created = await waitForCluster(send)
    if (this.nc.info?.cluster) await until(() => this.isKnownToMetaLeader(stream))
    await this.waitForRoutes()
    return created
  }

  readonly createStream = async (name: string, config: object = {}): Promise<void> => {
    await this.api(`STREAM.CREATE.${name}`, {
      name,
      subjects: [`${name.toLowerCase()}.>`],
      ...config,
    })
  }

  /**
   * A busy meta leader can apply a new stream later than the server that responded. Until then, it
   * responds to requests for messages with "stream not found".
   */
  private async isKnownToMetaLeader(name: string): Promise<boolean> {
    for (let offset = 0; ;) {
      const {streams, total, limit} = await this.api('STREAM.NAMES', {offset})
      if (streams?.includes(name)) return true
      offset += limit
      if (offset >= total) return false
    }
  }

  /**
   * Stores messages in order, `window` at a time. A request for each would take ten times as long.
   * The stream must keep its leader: otherwise use `storeDuringFailover`.
   */
  readonly store = async (messages: Iterable<ToStore>, window = 500): Promise<void> => {
    const inbox = createInbox()
    let acknowledged = () => {}
    let notStored = new Map<string, () => Promise<void>>()
    const subscription = this.nc.subscribe(`${inbox}.*`, {
      callback: (_, {subject, data, headers: status}) => {
        // With a new stream, other servers of a cluster may respond with 503 (no responders) at
        // first.
        const wasStored = data.length > 0 || status?.code !== 503
        if (wasStored) notStored.delete(subject)
        unanswered--
        if (unanswered === 0) acknowledged()
      },
    })

    let unanswered = 0
    const finish = async () => {
      if (unanswered > 0) await within(100_000, (resolve) => (acknowledged = resolve))
      for (const repeat of notStored.values()) await repeat()
      notStored = new Map()
    }

    let count = 0
    for (const {subject, body = '', headers: list = {}} of messages) {
      const block = Object.keys(list).length > 0 ? headers() : undefined
      for (const [name, value] of Object.entries(list)) block!.append(name, value)
      const reply = `${inbox}.${count++}`
      notStored.set(reply, () =>
        this.request(subject, body, {timeout: 100_000, ...(block && {headers: block})}),
      )
      unanswered++
      this.nc.publish(subject, body, {reply, headers: block})
      if (notStored.size === window) await finish()
    }

    await finish()
    subscription.unsubscribe()
  }

  /** Stores the messages `0`, `1`, … on `subject`. */
  readonly storeNumbers = (subject: string, count: number, from = 0): Promise<void> => {
    return this.store(Array.from({length: count}, (_, i) => ({subject, body: String(from + i)})))
  }

  /**
   * Like `storeNumbers`, for a stream that may lose its leader. A message or its acknowledgement
   * can die with the leader, so each is sent until it is acknowledged; its ID prevents a copy.
   */
  readonly storeDuringFailover = async (
    subject: string,
    count: number,
    from = 0,
  ): Promise<void> => {
    for (let number = from; number < from + count; number++) {
      const block = headers()
      block.set('Nats-Msg-Id', `${subject}-${number}`)
      await until(async () => {
        const answer = await this.nc
          .request(subject, String(number), {headers: block, timeout: 2000})
          .catch(() => undefined)
        return answer !== undefined && !answer.json<{error?: object}>().error
      })
    }
  }

  /**
   * Stores a message. It retries, because other servers of a cluster may have no responders for a
   * new stream yet.
   */
  private request(
    subject: string,
    body: string | Uint8Array,
    options: RequestOptions,
  ): Promise<void> {
    return until(async () => {
      try {
        await this.nc.request(subject, body, options)
        return true
      } catch (error) {
        if (!(error as Error).message.startsWith('no responders')) throw error
        return false
      }
    })
  }
}

/** Messages received on a subject. */
export class Inbox {
  readonly messages: Msg[] = []
  private check = () => {}

  take(message: Msg): void {
    this.messages.push(message)
    this.check()
  }

  /** The bodies as text. */
  readonly bodies = () => this.messages.map((message) => message.string())

  /** Resolves when this many messages have arrived. */
  readonly until = (count: number): Promise<Msg[]> =>
    new Promise((resolve) => {
      this.check = () => this.messages.length >= count && resolve(this.messages)
      this.check()
    })
}

/** The lines `0`, `1`, … as stored by `storeNumbers`. */
export const numbers = (count: number, from = 0) =>
  Array.from({length: count}, (_, i) => `${from + i}\n`).join('')
