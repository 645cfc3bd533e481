import {CliError} from '#core/base/errors.ts'
import {isObject} from '#core/base/json.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import {inputName, readInputText} from '#core/message/stdin.ts'
import {KINDS} from '../../kinds/index.ts'
import {decodeHistogram} from '../../measure/tally.ts'
import type {BenchmarkResult} from '../../result/result.ts'
import {LIMITS} from '../search.ts'

const HINT = 'give the output of nats bench … --json'

export type FileResult = {file: string; result: BenchmarkResult}

const MAX_BYTES = 1024 ** 3

/**
 * Reads a file with one result, or with the array of results that a plan file produces; `-` is
 * stdin.
 *
 * @throws CliError that names the file if it cannot be read or contains something else
 */
export async function readResults(file: string, signal: AbortSignal): Promise<FileResult[]> {
  const name = inputName(file)
  const document = parseJsonDocument(
    name,
    await readInputText(file, {maxSize: MAX_BYTES, signal}),
    HINT,
  )

  const results = Array.isArray(document) ? document : [document]
  if (results.length === 0) throw new CliError(`${name} has no results: it is an empty array`)

  for (const [i, result] of results.entries()) {
    const fault = findProblem(result)
    if (!fault) continue
    const which = Array.isArray(document) ? `, result ${i + 1}` : ''
    throw new CliError(`${name}${which} is not a benchmark result: ${fault}`, {hint: HINT})
  }

  return results.map((result: BenchmarkResult) => ({file: file === '-' ? 'stdin' : file, result}))
}

/** Describes the problem of a value at a path; undefined if there is none. */
type Validator = (value: unknown, at: string) => string | undefined

const is =
  (wanted: string, test: (value: unknown) => boolean): Validator =>
  (value, at) =>
    test(value)
      ? undefined
      : `${at || 'it'} is ${value === undefined ? 'missing' : `not ${wanted}`}`

const text = is('a string', (value) => typeof value === 'string')
const isNumber = (value: unknown): value is number => Number.isFinite(value)
const count = is('a number from 0 up', (value) => isNumber(value) && value >= 0)
const number = is('a number', isNumber)
const truth = is('true or false', (value) => typeof value === 'boolean')
const record = is('an object', isObject)
const array = is('an array', Array.isArray)
const positive = is('a number above 0', (value) => isNumber(value) && value > 0)
const time = is('a time', (value) => typeof value === 'string' && !Number.isNaN(Date.parse(value)))
const histogram = is('an HdrHistogram', (value) => {
  try {
    return decodeHistogram(String(value)).totalCount > 0
  } catch {
    return false
  }
})

const oneOf = (...values: string[]) =>
  is(`one of ${values.join(', ')}`, (value) => values.includes(value as string))

const optional =
  (check: Validator): Validator =>
  (value, at) =>
    value === undefined ? undefined : check(value, at)

const nullable =
  (check: Validator): Validator =>
  (value, at) =>
    value === null ? undefined : check(value, at)

const first = (problems: (string | undefined)[]) =>
  problems.find((problem) => problem !== undefined)

const object =
  (members: Record<string, Validator>): Validator =>
  (value, at) => {
    const problem = record(value, at)
    if (problem) return problem

    const values = value as Record<string, unknown>
    return first(
      Object.entries(members).map(([name, check]) =>
        check(values[name], at ? `${at}.${name}` : name),
      ),
    )
  }

const list =
  (check: Validator, least = 0): Validator =>
  (value, at) => {
    const problem = array(value, at)
    if (problem) return problem
    const elements = value as unknown[]
    if (elements.length < least) return `${at} is empty`
    return first(elements.map((element, i) => check(element, `${at}[${i}]`)))
  }

const numbers = (check: Validator, ...names: string[]) =>
  Object.fromEntries(names.map((name) => [name, check]))

const totals = {
  ...numbers(
    count,
    'messages',
    'bytes',
    'seconds',
    'rate',
    'byte_rate',
    'errors',
    'retries',
    'reconnects',
  ),
  ...numbers(count, 'lost', 'duplicates', 'redelivered'),
  ...numbers(optional(count), 'sent', 'not_sent', 'unanswered'),
  error_messages: list(object({message: text, count})),
  latency: optional(
    object({
      of: text,
      count: positive,
      histogram,
      p95: optional(count),
      ...numbers(count, 'min', 'mean', 'max', 'stddev', 'p50', 'p90', 'p99', 'p999', 'p9999'),
    }),
  ),
}

const pauses = list(object(numbers(count, 'start', 'duration')))
const delivery = object({
  ...numbers(count, 'acknowledged', 'undelivered', 'unknown', 'unknown_delivered', 'out_of_order'),
  lost_sequences: list(list(count, 2)),
  lost_sequences_exact: truth,
  conclusive: truth,
  ack_pauses: pauses,
  delivery_pauses: pauses,
})

const ROLES = ['publisher', 'subscriber', 'requester', 'responder', 'consumer', 'getter', 'putter']

const environment = object({
  nats: text,
  node: text,
  bun: optional(text),
  platform: text,
  arch: text,
  cpu: text,
  ...numbers(count, 'cpus', 'memory', 'load', 'threads'),
})

const limit = optional(
  object({by: oneOf(...Object.keys(LIMITS)), reason: text, wanted_rate: optional(count)}),
)

const result = object({
  format: oneOf('nats-bench/1'),
  id: text,
  started: time,
  name: optional(text),
  timed: text,
  plan: object({
    kind: oneOf(...KINDS),
    clients: count,
    repeat: count,
    size: count,
    rate: optional(count),
    sleep: optional(count),
    duration: optional(count),
    warmup: optional(count),
    subscribers: optional(count),
    stream: optional(object({})),
    consumer: optional(object({filter: optional(list(text))})),
    bucket: optional(object({})),
    headers: optional(list(text)),
    assertions: optional(list(text)),
  }),
  environment,
  server: object({
    name: text,
    id: text,
    version: text,
    cluster: optional(text),
    url: text,
    jetstream: truth,
    tls: truth,
    max_payload: count,
    rtt: count,
  }),
  stream: optional(record),
  leader: optional(text),
  runs: list(
    object({
      ...totals,
      started: time,
      wanted_rate: optional(count),
      backlog: optional(count),
      publishers: optional(object(totals)),
      delivery: optional(delivery),
      clients: list(
        object({
          ...totals,
          client: count,
          role: oneOf(...ROLES),
          agent: optional(text),
          server: optional(text),
        }),
      ),
      timeline: object({interval_ms: positive, messages: list(count)}),
      latency_timeline: optional(
        object({interval_ms: positive, p50: list(nullable(count)), p99: list(nullable(count))}),
      ),
      interrupted: optional(truth),
    }),
    1,
  ),
  rate: object(numbers(count, 'min', 'median', 'max')),
  warnings: list(text),
  assertions: optional(list(object({assertion: text}))),
  incomplete: optional(truth),
  highest_rate: optional(count),
  limit,
  steps: optional(
    list(
      object({
        wanted_rate: positive,
        ...numbers(count, 'rate', 'seconds'),
        ...numbers(optional(count), 'p50', 'p99'),
        passed: truth,
        limit,
      }),
    ),
  ),
  agents: optional(
    list(
      object({
        host: text,
        id: text,
        clock_offset: number,
        uncertainty: number,
        clients: list(count),
        late: optional(count),
        lost: optional(text),
        environment,
      }),
    ),
  ),
})

/**
 * Describes why a value is not a result: `runs[0].rate is not a number from 0 up`. Checks all
 * members that reports use.
 */
export const findProblem = (value: unknown): string | undefined => result(value, '')
