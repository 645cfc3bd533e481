import type {Client} from '../servers/client.ts'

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

  /** Stores more messages, each on its own subject. */
  store(messages: number): Promise<void> {
    return this.change(() => this.append(messages))
  }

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
    const get = async (seq: number) => {
      const {message} = await client.api(`STREAM.MSG.GET.${name}`, {seq})
      return atob(message.data ?? '')
    }
    return Promise.all(Array.from({length: state.messages}, (_, i) => get(state.first_seq + i)))
  }

  async remove(): Promise<void> {
    await this.client.nc.request(`$JS.API.STREAM.DELETE.${this.name}`, '', {timeout: 60_000})
  }

  private async append(messages: number): Promise<void> {
    const letter = this.oldBodies ? 'n' : 'm'
    const first = this.bodies.length + 1
    const bodies = Array.from({length: messages}, (_, i) => `${letter}${first + i}`)
    this.bodies.push(...bodies)
    await this.client.store(bodies.map((body) => ({subject: `${this.prefix}.${body}`, body})))
  }

  private change(work: () => Promise<void>): Promise<void> {
    this.changes++
    const changed = this.changing.then(work).finally(() => this.changes--)
    this.changing = changed
    return changed
  }
}
