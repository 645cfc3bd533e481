import {isObject, type Json, parsePlainJson} from '#core/base/json.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {decodeHeaders, encodeHeaders} from '#core/message/headers.ts'
import type {ArchivedConsumer, ArchivedMessage} from '../archive/format.ts'
import type {CaptureRecord} from '../folder.ts'
import {getExactSubject} from '../inspect/contents.ts'
import type {TokenHasher} from './tokens.ts'

/** What becomes of each field: null removes it. Fields without a rule stay. */
type Rules = {[field: string]: ((text: string) => string) | Rules | null}

/** Headers whose values control the server, and say nothing about the data. */
const KEPT_HEADER =
  /^(KV-Operation|Nats-(Marker-Reason|TTL|Rollup|Expected-Last-Subject-Sequence|Schedule(-TTL|-Time-Zone|-Rollup|-Next)?))$/
const SUBJECT_HEADER =
  /^Nats-(Schedule-Target|Schedule-Source|Scheduler|Expected-Last-Subject-Sequence-Subject)$/
const NO_HEADERS = Buffer.from('NATS/1.0\r\n\r\n')

/** Hides the names and data in a backup, and keeps its structure, so that it can be restored. */
export class Obfuscator {
  /** The number of bodies that were replaced with as many `0` characters as they had bytes. */
  paddedBodies = 0
  private readonly hasher: TokenHasher
  private readonly isCounter: boolean
  private padding = Buffer.alloc(0)

  constructor(hasher: TokenHasher, config: StreamConfig) {
    this.hasher = hasher
    this.isCounter = config.allow_msg_counter === true
  }

  /** The number of different hashes, including those of a reused key file. */
  get tokens(): number {
    return this.hasher.size
  }

  hideConfig(config: StreamConfig): StreamConfig {
    const {hashText, hashSubject, hashDestination, hashStreamName} = this.hasher
    const transform = {src: hashSubject, dest: hashDestination}
    const source = {
      name: hashStreamName,
      filter_subject: hashSubject,
      subject_transforms: transform,
      external: {api: hashSubject, deliver: hashSubject},
      consumer: {name: hashText, deliver_subject: hashSubject},
    }

    return applyRules(config, {
      name: hashStreamName,
      subjects: hashSubject,
      mirror: source,
      sources: source,
      subject_transform: transform,
      republish: transform,
      description: null,
      metadata: null,
      placement: null,
    })
  }

  hideCapture(capture: CaptureRecord): CaptureRecord {
    const {hashSubject, hashStreamName} = this.hasher
    return applyRules(capture, {subjects: hashSubject, stream: hashStreamName})
  }

  hideConsumer(consumer: ArchivedConsumer): ArchivedConsumer {
    const {hashText, hashSubject} = this.hasher
    const config = applyRules(consumer.config, {
      name: hashText,
      durable_name: hashText,
      deliver_group: hashText,
      priority_groups: hashText,
      deliver_subject: hashSubject,
      filter_subject: hashSubject,
      filter_subjects: hashSubject,
      description: null,
      metadata: null,
    })
    return {...consumer, name: hashText(consumer.name), config}
  }

  hideMessage(message: ArchivedMessage): ArchivedMessage {
    return {
      subject: this.hasher.hashSubject(getExactSubject(message)),
      sequence: message.sequence,
      time: message.time,
      headers: this.hideHeaders(message.headers),
      body: this.hideBody(message.body),
    }
  }

  private hideBody(body: Buffer): Buffer {
    // The server reads the body of a counter to add to it.
    if (this.isCounter || body.length === 0) return body

    if (this.padding.length < body.length) this.padding = Buffer.alloc(body.length, '0')
    this.paddedBodies++
    return this.padding.subarray(0, body.length)
  }

  private hideHeaders(block: Buffer): Buffer {
    if (block.length === 0) return block

    const headers = decodeHeaders(block)
    for (const header of headers) header[1] = this.hideHeaderValue(...header)
    return encodeHeaders(headers) ?? NO_HEADERS
  }

  private hideHeaderValue(name: string, value: string): string {
    if (KEPT_HEADER.test(name)) return value
    if (SUBJECT_HEADER.test(name)) return this.hasher.hashSubject(value)
    if (this.isCounter && name === 'Nats-Incr') return value
    if (this.isCounter && name === 'Nats-Counter-Sources') return this.hideCounterSources(value)
    return this.hasher.hashText(value)
  }

  /** The server needs this header as JSON: `{"STREAM":{"subject":"12"}}`. */
  private hideCounterSources(value: string): string {
    const {hashText, hashSubject, hashStreamName} = this.hasher
    try {
      const streams = Object.entries(parsePlainJson(value) as {[stream: string]: Json}).map(
        ([stream, counters]) => {
          const hidden = Object.entries(counters).map(([subject, sum]) => [
            hashSubject(subject),
            sum,
          ])
          return [hashStreamName(stream), Object.fromEntries(hidden)]
        },
      )
      return JSON.stringify(Object.fromEntries(streams))
    } catch {
      return hashText(value)
    }
  }
}

function applyRules<T extends Json>(object: T, rules: Rules): T {
  const result: Json = {...object}
  for (const [field, rule] of Object.entries(rules)) {
    if (rule === null) delete result[field]
    else if (field in result) result[field] = applyRule(result[field], rule)
  }
  return result as T
}

function applyRule(value: unknown, rule: NonNullable<Rules[string]>): unknown {
  if (Array.isArray(value)) return value.map((item) => applyRule(item, rule))
  if (typeof rule === 'function') return typeof value === 'string' ? rule(value) : value
  return isObject(value) ? applyRules(value, rule) : value
}
