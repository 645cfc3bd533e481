import type {Client, ToStore} from '../servers/client.ts'

/** The number of deleted messages after `createWithGaps`. */
export const GAPS = 3

let count = 0

/** A stream for one run, and the bodies that it has. */
export class TestStream {
  /** A bucket of this name has the stream. */
  readonly bucket = `B${++count}`
  name = `KV_${this.bucket}`
  /** The beginning of its subjects. */
  prefix = `$KV.${this.bucket}`
  bodies: string[] = []
  /** The bodies that it had when it was deleted; undefined if it was not. */
  oldBodies: string[] | undefined
  /** Resolves when the changes so far are complete. */
  changing: Promise<unknown> = Promise.resolve()
  private changes = 0
  private config: object | undefined
  private readonly client: Client

  constructor(client: Client) {
    this.client = client
  }

  get isChanging(): boolean {
    return this.changes > 0
  }

  async create(messages: number, config: object = {}): Promise<void> {
    const {name, prefix} = this
    this.config = {name, subjects: [`${prefix}.>`], storage: 'memory', ...config}
    await this.client.api(`STREAM.CREATE.${name}`, this.config)
    await this.append(messages)
  }

  /** Creates it with a deleted message at the start, one after `m1`, and one at the end. */
  async createWithGaps(messages: number, config: object = {}): Promise<void> {
    const {client, name, prefix} = this
    await this.create(0, config)

    const gap = (place: string) => ({subject: `${prefix}.gap.${place}`, body: 'deleted'})
    const [first, ...others] = this.addBodies(messages)
    await client.store([gap('start'), first!, gap('middle'), ...others, gap('end')])
    await client.api(`STREAM.PURGE.${name}`, {filter: `${prefix}.gap.*`})
  }

  /** Stores more messages, each on its own subject. */
  store(messages: number): Promise<void> {
    return this.change(() => this.append(messages))
  }

  /** The new stream has no gaps, because a reader could see their messages before they are deleted. */
  recreate(messages: number): Promise<void> {
    return this.change(async () => {
      await this.client.api(`STREAM.DELETE.${this.name}`)
      this.oldBodies = this.bodies
      this.bodies = []
      await this.create(messages, this.config)
    })
  }

  /** The bodies that the server has, in order. */
  async read(): Promise<string[]> {
    const {client, name} = this
    const {state} = await client.api(`STREAM.INFO.${name}`)
    const bodies: string[] = []
    for (let seq = 1; bodies.length < state.messages;) {
      const {message} = await client.api(`STREAM.MSG.GET.${name}`, {seq, next_by_subj: '>'})
      bodies.push(atob(message.data ?? ''))
      seq = message.seq + 1
    }
    return bodies
  }

  async remove(): Promise<void> {
    await this.client.nc.request(`$JS.API.STREAM.DELETE.${this.name}`, '', {timeout: 60_000})
  }

  private append(messages: number): Promise<void> {
    return this.client.store(this.addBodies(messages))
  }

  private addBodies(messages: number): ToStore[] {
    const letter = this.oldBodies ? 'n' : 'm'
    const first = this.bodies.length + 1
    const bodies = Array.from({length: messages}, (_, i) => `${letter}${first + i}`)
    this.bodies.push(...bodies)
    return bodies.map((body) => ({subject: `${this.prefix}.${body}`, body}))
  }

  private change(work: () => Promise<void>): Promise<void> {
    this.changes++
    const changed = this.changing.then(work).finally(() => this.changes--)
    this.changing = changed
    return changed
  }
}
