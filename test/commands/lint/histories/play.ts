import {headers as createHeaders, createInbox, type Msg} from '@nats-io/transport-node'
import {type Client, until} from '#support/servers/client.ts'
import type {ServerVersion} from '#support/servers/versions.ts'
import {
  type ConsumerPlan,
  type History,
  isCopy,
  type Publication,
  SHORT_AGE,
  type Step,
} from './generate.ts'
import {type Cause, type ConsumerRecord, type Message, StreamRecord} from './record.ts'

/** Longer than a test, so that only a client causes redeliveries. */
const ACK_WAIT = 600e9
const PULL = JSON.stringify({batch: 1, expires: 50e6})
/** By this time, a server has read a pull request. */
const LATE_MS = 10_000
const TIMEOUT = 100_000

const canExpire = ({settings}: History) => settings.max_age === SHORT_AGE || settings.allow_msg_ttl

const movesConsumers = (step: Step): boolean =>
  step.do === 'publish'
    ? step.messages.some(({headers}) => headers?.['Nats-Rollup'])
    : ['add', 'consume', 'purge'].includes(step.do)

/** Performs the steps of a history on a server, and records their effects. */
export class Player {
  private record: StreamRecord
  private readonly client: Client
  private readonly version: ServerVersion
  private readonly prefix: string

  constructor(client: Client, version: ServerVersion, history: History) {
    this.client = client
    this.version = version
    this.record = new StreamRecord(history, version)
    this.prefix = `${history.kind === 'bucket' ? '$KV.' : ''}H${history.seed}`
  }

  async play(): Promise<StreamRecord> {
    const {name, history} = this.record
    this.client.nc.subscribe(`$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES.${name}.*`, {
      callback: (_, message) => {
        const advisory = message.json<{consumer: string; stream_seq: number}>()
        this.record.consumers.get(advisory.consumer)?.givenUp.add(advisory.stream_seq)
      },
    })

    await this.createStream()
    for (const step of history.steps) {
      const expired = this.record.expired
      await this.perform(step)
      await this.compare()
      if (movesConsumers(step) && this.record.expired > expired) this.record.hasRace = true
    }
    return this.record
  }

  private async perform(step: Step): Promise<void> {
    const {name, history, consumers, stored} = this.record
    const {api} = this.client
    switch (step.do) {
      case 'publish':
        for (const message of step.messages) await this.publish(message)
        return
      case 'add':
        return this.addConsumer(step.consumer)
      case 'remove':
        if (consumers.delete(step.consumer)) await api(`CONSUMER.DELETE.${name}.${step.consumer}`)
        return
      case 'consume': {
        const consumer = consumers.get(step.consumer)
        for (const reply of step.replies) {
          if (!consumer || !(await this.consume(consumer, reply))) return
        }
        return
      }
      case 'purge':
        return this.purge(step)
      case 'delete': {
        const seq = [...stored.keys()][step.index]
        if (seq === undefined || history.settings.deny_delete) return
        // The message may have expired.
        return api(`STREAM.MSG.DELETE.${name}`, {seq, no_erase: true}).then(
          () => this.record.remove(seq, 'deleted'),
          () => {},
        )
      }
      case 'expire':
        return until(async () => {
          await this.compare()
          const hasShortAge = history.settings.max_age === SHORT_AGE
          return ![...stored.values()].some(({hasTtl}) => hasTtl || hasShortAge)
        })
      case 'recreate':
        await api(`STREAM.DELETE.${name}`)
        this.record = new StreamRecord(history, this.version)
        return this.createStream()
    }
  }

  private async createStream(): Promise<void> {
    const {name, history} = this.record
    const {kind, settings, copies, seed} = history
    const subjects = [`${this.prefix}.*`]
    if (!isCopy(history)) return this.client.createStream(name, {...settings, subjects})

    const origin = {name: `O${seed}`, filter_subject: copies && `${this.prefix}.${copies}`}
    await this.client.createStream(origin.name, {subjects, storage: 'memory'})
    const copy = kind === 'mirror' ? {mirror: origin} : {sources: [origin]}
    await this.client.createStream(name, {...settings, ...copy, subjects: undefined})
    await until(async () => {
      const {mirror, sources} = await this.client.api(`STREAM.INFO.${name}`)
      return (mirror ?? sources[0]).active >= 0
    })
  }

  private async publish({key, size, headers: list = {}}: Publication): Promise<void> {
    const {history, lastSeq} = this.record
    const headers = Object.keys(list).length > 0 ? createHeaders() : undefined
    for (const [name, value] of Object.entries(list)) headers?.set(name, value)
    const response = await this.client.nc.request(`${this.prefix}.${key}`, 'x'.repeat(size), {
      headers,
      timeout: TIMEOUT,
    })
    const ack = response.json<{seq: number; error?: object}>()
    if (ack.error || (history.copies ?? key) !== key) return

    const seq = history.kind === 'source' ? lastSeq + 1 : ack.seq
    const published = {seq, key, hasTtl: 'Nats-TTL' in list}
    if (isCopy(history)) await until(async () => (await this.readState()).last_seq >= seq)
    this.record.store(published)

    const rollup = list['Nats-Rollup']
    const isRolledUp = (message: Message) =>
      message.seq < seq && (rollup === 'all' || (rollup === 'sub' && message.key === key))
    if (rollup) {
      for (const message of this.record.stored.values()) {
        if (isRolledUp(message)) this.record.remove(message.seq, 'purged')
      }
    }
    await this.compare((message) => this.record.explain(message, published))
    if (rollup) this.notePurge({key: rollup === 'sub' ? key : undefined, keep: 1})
  }

  private async purge({key, keep}: {key?: string; keep?: number}): Promise<void> {
    const {name, history, stored} = this.record
    const before = stored.size
    const filter = key && `${this.prefix}.${key}`
    const result = await this.client.api(`STREAM.PURGE.${name}`, {filter, keep}).catch((error) => {
      // Server 2.9 cannot purge a memory stream up to a message that is deleted.
      if (this.version !== '2.9' || !error.message.includes('no message found')) throw error
    })
    if (!result) return

    await this.compare(() => 'purged')
    if (canExpire(history) && before - stored.size !== result.purged) this.record.hasRace = true
    this.notePurge({key, keep})
  }

  private notePurge(purge: {key?: string; keep?: number}): void {
    if (this.version === '2.9') this.record.notePurgeOfOldServer(purge)
    else this.record.notePurge()
  }

  private async addConsumer(plan: ConsumerPlan): Promise<void> {
    const {name, history, lastSeq, consumers} = this.record
    const {policy, startsLater, filter = policy === 'last_per_subject' ? '*' : undefined} = plan
    const overlaps = (other: ConsumerRecord) =>
      other.takesAll || [undefined, '*', other.plan.filter].includes(filter)
    if (history.settings.retention === 'workqueue' && [...consumers.values()].some(overlaps)) return

    const start = startsLater ? lastSeq + 4 : Math.max(1, lastSeq - 3)
    const time = `${startsLater ? 2200 : 2020}-01-01T00:00:00Z`
    await this.client.api(`CONSUMER.DURABLE.CREATE.${name}.${plan.name}`, {
      stream_name: name,
      config: {
        durable_name: plan.name,
        deliver_policy: policy,
        opt_start_seq: policy === 'by_start_sequence' ? start : undefined,
        opt_start_time: policy === 'by_start_time' ? time : undefined,
        filter_subject: filter && `${this.prefix}.${filter}`,
        ack_policy: 'explicit',
        ack_wait: ACK_WAIT,
        max_deliver: plan.maxDeliver,
        max_ack_pending: plan.maxPending,
      },
    })
    // Older servers do not wait for a sequence beyond the end of the stream.
    const first = this.version === 'newest' ? start : Math.min(start, lastSeq + 1)
    this.record.addConsumer({...plan, filter}, first)
  }

  /** @returns false if there was no message */
  private async consume(consumer: ConsumerRecord, reply: string): Promise<boolean> {
    const {nc} = this.client
    const message = await this.pull(consumer.plan.name)
    consumer.passed = consumer.lost.length
    if (!message && consumer.unacknowledged.size > 0) this.record.hasUnseenRedelivery = true
    if (!message?.reply) return false

    // The subject of an acknowledgement has two more tokens in its newer form.
    const tokens = message.reply.split('.')
    const [deliveries = 0, seq = 0] = tokens.slice(tokens.length > 9 ? 6 : 4).map(Number)
    consumer.waiting.delete(seq)
    consumer.position = Math.max(consumer.position, seq)
    consumer.unacknowledged.set(seq, deliveries)
    if (reply !== 'none') {
      nc.publish(message.reply, reply)
      // Server 2.10 does not confirm every acknowledgement. It confirms this, which comes after it.
      await nc.request(message.reply, '+WPI', {timeout: TIMEOUT})
    }
    if (reply.startsWith('+')) consumer.unacknowledged.delete(seq)
    return true
  }

  /**
   * Server 2.9 can drop an expired request without a response, which only its info shows. A
   * redelivery that it had chosen for the request is counted, but not sent.
   */
  private async pull(consumer: string): Promise<Msg | undefined> {
    const {nc, api} = this.client
    const path = `${this.record.name}.${consumer}`
    const inbox = createInbox()
    let response: Msg | undefined
    const subscription = nc.subscribe(inbox, {
      callback: (_, message) => {
        response = message
      },
    })
    nc.publish(`$JS.API.CONSUMER.MSG.NEXT.${path}`, PULL, {reply: inbox})

    const late = Date.now() + LATE_MS
    const isDropped = async () =>
      Date.now() > late && (await api(`CONSUMER.INFO.${path}`)).num_waiting === 0
    await nc.flush()
    await until(async () => response !== undefined || (await isDropped()))
    subscription.unsubscribe()
    return response
  }

  private async readState() {
    const {state} = await this.client.api(`STREAM.INFO.${this.record.name}`, {
      deleted_details: true,
    })
    return state
  }

  /** Records the messages that the stream no longer has. */
  private async compare(explain = (message: Message): Cause => this.record.explain(message)) {
    const {first_seq, messages, bytes, deleted = []} = await this.readState()
    this.record.bytes = bytes
    for (const message of this.record.stored.values()) {
      const isGone = messages === 0 || message.seq < first_seq || deleted.includes(message.seq)
      if (isGone) this.record.remove(message.seq, explain(message))
    }
  }
}
