import {randomUUID} from 'node:crypto'
import {isObject, type Json, toJson, tryJson} from '#core/base/json.ts'
import {MASK} from '#core/base/secrets.ts'
import {dateTime, formatTimeOfDay} from '#core/output/human.ts'
import {renderRecord, type Section} from '#core/output/layout/record.ts'
import type {OutputStream} from '#core/output/pipe/stream.ts'
import {type Styles, styled, styles, type Text} from '#core/output/sanitize.ts'
import {write} from '#core/output/stdout.ts'
import {hasColor} from '#core/output/terminal.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import type {Delivered, Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import type {Numbered, Recipient} from '#topics/subscribe/reception.ts'
import {
  CLIENT,
  type Describe,
  EVENT_SEVERITIES,
  type EventDescription,
  type EventFacts,
  type EventSeverity,
  getAccountName,
} from './describe.ts'
import {JETSTREAM_KINDS} from './jetstream-kinds.ts'
import {BY_SUBJECT, SERVER_KINDS} from './server-kinds.ts'

/** How each kind of event is described, by its `type`. */
export const KINDS: ReadonlyMap<string, Describe> = new Map(
  Object.entries({...JETSTREAM_KINDS, ...SERVER_KINDS}),
)

/** The fields that identify and date an event. `time` is used if there is no `timestamp`. */
const COMMON_FIELDS = {type: '', id: '', timestamp: '', time: ''}

const JWT_FIELD = /("jwt":\s*")[\w.-]+/g

export type Event = {
  subject: string
  text: string
  /** The content, if it is JSON. */
  value: unknown
  type: string
  id: string
  /** As it is written in the event, or '' if it has none. */
  timestamp: string
  /** The time that the event states, or else the time of its message. */
  time: Date
  /** Undefined for an unknown event. */
  readonly description: EventDescription | undefined
}

/**
 * Reads a message about an event, which may have any content. The JWTs of clients are masked,
 * because that of a bearer user is a login.
 *
 * @param received the time for an event without one, in milliseconds since the epoch
 */
export function readEvent(subject: string, body: string, received: number): Event {
  const text = body.replace(JWT_FIELD, `$1${MASK}`)
  const value = tryJson(text)
  const {type, id, timestamp, time} = fitToModel(value, COMMON_FIELDS)
  const knownSuffix =
    subject.startsWith('$SYS.SERVER.') &&
    Object.keys(BY_SUBJECT).find((suffix) => subject.endsWith(suffix))
  const kind = knownSuffix ? BY_SUBJECT[knownSuffix] : KINDS.get(type)
  const describe = isObject(value) ? kind : undefined

  return {
    subject,
    text,
    value,
    type,
    id,
    timestamp,
    time: new Date(Date.parse(timestamp || time) || received),
    get description() {
      return describe?.(value as Json)
    },
  }
}

/**
 * Selects events by the flags of `nats events`. Events without an account or a known severity are
 * included.
 */
type Selection = {account?: string; about?: string; severity?: EventSeverity; filter?: RegExp}

function isWanted(event: Event, {account, about, severity, filter}: Selection): boolean {
  if (filter && !filter.test(event.text)) return false
  if (about !== undefined && !isAbout(event, about)) return false
  if (account !== undefined) {
    const accounts = accountsIn(event)
    if (accounts.length > 0 && !accounts.includes(account)) return false
  }

  const eventSeverity = severity && event.description?.severity
  return (
    !eventSeverity || EVENT_SEVERITIES.indexOf(eventSeverity) >= EVENT_SEVERITIES.indexOf(severity)
  )
}

/**
 * The names and keys of accounts in an event; none for an event about all accounts or the account
 * of the user.
 */
function accountsIn({value}: Event): string[] {
  const model = {
    account: '',
    acc: '',
    name_tag: '',
    client: CLIENT,
    requestor: CLIENT,
    responder: CLIENT,
  }

  const {account, client, requestor, responder, ...topLevel} = fitToModel(value, model)
  const all = [topLevel, client, requestor, responder].flatMap((one) => [
    one.acc,
    getAccountName(one),
  ])
  return [account, ...all].filter(Boolean)
}

/** Captures the stream in a request such as `$JS.API.CONSUMER.INFO.ORDERS.C1`. */
const STREAM_REQUEST =
  /^\$JS\.(?:[^.]+\.)?API\.(?:STREAM|CONSUMER|DIRECT)(?:\.(?:MSG|LEADER|PEER|DURABLE))?\.[A-Z_]+\.([^.]+)/

/** Whether an event concerns a stream, one of its consumers, or an API request for it. */
function isAbout({value}: Event, name: string): boolean {
  const {stream, subject} = fitToModel(value, {stream: '', subject: ''})
  if (stream === name) return true

  const request = STREAM_REQUEST.exec(subject)
  // In other subjects, the position of the stream is not known.
  return request ? request[1] === name : subject.split('.').includes(name)
}

export type EventWriter = Recipient & Receiver & {end(): Promise<void>}

/** Creates a recipient that writes events from a subscription or a stream. */
export async function eventWriter(
  output: OutputStream,
  view: Selection & Format,
): Promise<EventWriter> {
  const isColored = hasColor(1)
  const render = chooseRenderer(view, isColored ? await styles() : undefined)
  return {
    message(frame: Frame, details: Numbered | Delivered) {
      const event = readEvent(
        frame.subject,
        frame.body.toString(),
        'time' in details ? details.time : Date.now(),
      )
      if (!isWanted(event, view)) return

      const text = styled`${render(event)}\n`
      if (isColored) write(text)
      else output.writeText(text.toString())
    },
    chunk: () => output.commit(),
    end: () => output.end(),
    get busy() {
      return output.busy
    },
  }
}

/** The format of events; the default is a block of lines. */
type Format = {json?: boolean; cloudevent?: boolean; short?: boolean}

/** @param styles undefined without colours */
function chooseRenderer(
  {json, cloudevent, short}: Format,
  styles?: Styles,
): (event: Event) => Text {
  if (cloudevent) return (event) => toJson(toCloudEvent(event), json ? undefined : 2)
  if (json) return renderJson
  const emphasize = (text: string, severity: EventSeverity): Text => {
    if (!styles || severity === 'info') return text
    return severity === 'critical' ? styles.red(text) : styles.bold(text)
  }
  return (event) => (short ? renderLine : renderBlock)(event, emphasize)
}

/**
 * Returns an event as one line of JSON. A known event without a type, such as the shutdown of a
 * server, is wrapped together with its subject.
 */
function renderJson({value, text, type, subject, description}: Event): string {
  if (value === undefined) return toJson(text)
  if (description && !type) return toJson({subject, server: value})
  return /[\r\n]/.test(text) ? toJson(value) : text
}

type Emphasize = (text: string, severity: EventSeverity) => Text

function renderLine(event: Event, emphasize: Emphasize): Text {
  const {label, line, severity} = event.description ?? describeUnknown(event)
  return styled`${formatTime(event.time)} ${emphasize(`[${label}]`, severity)} ${line}`
}

function renderBlock(event: Event, emphasize: Emphasize): Text {
  const {title, severity, facts, parts = {}} = event.description ?? describeUnknown(event)
  const sections = Object.entries(parts).map(([title, part]) => ({title, rows: toRows(part)}))
  const headline = emphasize(
    `[${formatTime(event.time)}] ${event.id && `[${event.id}] `}${title}`,
    severity,
  )
  return styled`${headline}${renderRecord('', [{rows: toRows(facts)}, ...sections])}\n`
}

function describeUnknown({type, subject, text}: Event): EventDescription {
  // `Stream Action`, for a type that ends in `stream_action`.
  const words = type.slice(type.lastIndexOf('.') + 1).split('_')
  const name = words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join(' ')
  const facts = {Subject: subject, Body: text}
  return {
    severity: 'info',
    label: name || subject,
    line: text,
    title: name || 'Unknown Event',
    facts,
  }
}

const toRows = (facts: EventFacts): Section['rows'] =>
  Object.entries(facts).map(([label, value]) => [label, value.length > 0 ? value : undefined])

/** The time of day, and the date unless it is today. */
const formatTime = (time: Date): string =>
  time.toDateString() === new Date().toDateString() ? formatTimeOfDay(time) : dateTime(time)

const SCHEMAS = 'https://raw.githubusercontent.com/nats-io/jsm.go/master/schemas'

/**
 * Converts an event to CloudEvents 1.0 (https://github.com/cloudevents/spec), like the Go client.
 */
function toCloudEvent({type, id, timestamp, time, text, value}: Event) {
  // io.nats.server.advisory.v1.client_connect
  const [, , source = '', kind = ''] = type.split('.')
  const isKnown = type.startsWith('io.nats.')
  return {
    type: type || 'io.nats.unknown_message',
    time: timestamp || time.toISOString(),
    id: id || randomUUID(),
    source: isKnown ? `urn:nats:${source}` : 'urn:nats',
    ...(isKnown
      ? {dataschema: `${SCHEMAS}/${type.slice('io.nats.'.length).replaceAll('.', '/')}.json`}
      : {}),
    specversion: '1.0',
    subject: kind || 'event',
    data: value === undefined ? text : value,
  }
}
