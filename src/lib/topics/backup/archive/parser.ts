import {type Integer, isInteger, MAX_UINT64} from '#core/base/integers.ts'
import {isObject, type Json, parseJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {isTooDeep} from '#core/documents/json-file.ts'
import type {StreamState} from '#core/jetstream/api/streams.ts'
import {type ArchiveEntry, CONSUMER_PREFIX, STATE_NAME, toExact} from './format.ts'
import {Damage} from './input.ts'

export type RawEntry = {
  /** For a message, this is its subject. */
  name: string
  /** The bytes of the name, if they are not valid UTF-8. */
  rawName: Buffer | undefined
  /** Nanoseconds since 1970. */
  time: bigint
  /** An entry that is not a message has 0. */
  sequence: Integer
  headers: Buffer
  body: Buffer
}

/** Interprets the entries of an archive in their order, with the rules of a server's restore. */
export class EntryParser {
  private state: StreamState | undefined
  private readonly consumers = new Set<string>()
  private last: ArchiveEntry | undefined
  private count = 0

  /**
   * @returns undefined for the end mark
   * @throws Damage
   */
  parse(raw: RawEntry): ArchiveEntry | undefined {
    const entry = this.parseNext(raw)
    if (!entry) return undefined

    this.last = entry
    this.count++
    return entry
  }

  describeLastEntry(): string {
    const {last, count} = this
    if (!last) return 'no entry could be read'

    const start = `the last good entry is number ${count}`
    if (last.kind === 'state') return `${start}, ${STATE_NAME}`
    if (last.kind === 'consumer') return `${start}, consumer ${quote(last.name)}`
    return `${start}, message ${last.sequence} on ${quote(last.subject)}`
  }

  private parseNext(raw: RawEntry): ArchiveEntry | undefined {
    if (!this.state) {
      this.state = parseState(raw)
      return {kind: 'state', time: raw.time, state: this.state}
    }

    if (this.consumers.size < this.state.consumer_count) return this.parseConsumer(raw, this.state)
    if (raw.sequence !== 0) return this.parseMessage(raw, this.state)
    if (raw.name === '' && raw.headers.length + raw.body.length === 0) return undefined
    throw new Damage(`expected a message, but found ${quote(raw.name)}`)
  }

  private parseConsumer(raw: RawEntry, declared: StreamState): ArchiveEntry {
    if (raw.sequence !== 0 || !raw.name.startsWith(CONSUMER_PREFIX)) {
      throw new Damage(`it has ${this.consumers.size} of ${declared.consumer_count} consumers`)
    }

    const name = raw.name.slice(CONSUMER_PREFIX.length)
    const {config, state} = parseObject(raw)
    if (!isObject(config)) throw new Damage(`consumer ${quote(name)} has no configuration`)
    if (!isObject(state)) throw new Damage(`consumer ${quote(name)} has no state`)
    if (this.consumers.has(name)) throw new Damage(`consumer ${quote(name)} occurs twice`)

    this.consumers.add(name)
    return {kind: 'consumer', name, time: raw.time, config, state}
  }

  private parseMessage(raw: RawEntry, {first_seq}: StreamState): ArchiveEntry {
    const {name, rawName, sequence, time, headers, body} = raw
    if (name === '') throw new Damage(`message ${sequence} has no subject`)
    if (sequence < first_seq) {
      throw new Damage(`message ${sequence} is before the first sequence, ${first_seq}`)
    }
    if (this.last?.kind === 'message' && sequence <= this.last.sequence) {
      throw new Damage(`message ${sequence} is out of order`)
    }
    return {kind: 'message', subject: name, rawSubject: rawName, sequence, time, headers, body}
  }
}

function parseState(raw: RawEntry): StreamState {
  if (raw.name !== STATE_NAME) throw new Damage(`it does not begin with ${STATE_NAME}`)

  const json = parseObject(raw)
  const state = {
    ...json,
    messages: readCount(json, 'messages'),
    bytes: readCount(json, 'bytes'),
    first_seq: readCount(json, 'first_seq'),
    last_seq: readCount(json, 'last_seq'),
    consumer_count: Number(readCount(json, 'consumer_count')),
  }

  const {messages, first_seq, last_seq} = state
  const range = BigInt(last_seq) - BigInt(first_seq) + 1n
  const isPossible = first_seq === 0 ? last_seq === 0 && messages === 0 : messages <= range
  if (!isPossible) {
    throw new Damage(
      `${STATE_NAME} is inconsistent: it declares ${messages} messages with sequences ${first_seq} to ${last_seq}`,
    )
  }
  return state
}

function readCount(json: Json, key: string): Integer {
  const value = json[key] ?? 0
  if (!isInteger(value) || value < 0 || value > MAX_UINT64) {
    throw new Damage(`${key} in ${STATE_NAME} is not a valid count`)
  }
  return toExact(value)
}

function parseObject({name, body}: RawEntry): Json {
  const text = body.toString()
  try {
    const json = isTooDeep(text) ? undefined : parseJson(text)
    if (isObject(json)) return json
  } catch {
    // Reported below.
  }
  throw new Damage(`${quote(name)} is not a JSON object`)
}
