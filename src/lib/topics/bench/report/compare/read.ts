// This file reads saved results. A file can have any JSON, so each result is checked against a
// description of its shape, which is put together from small validators.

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

const MAX_BYTES = 128 * 2 ** 20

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
type Validator = (value: unknown, path: string) => string | undefined

/** @param wanted completes the problem `… is not …` */
const createValidator =
  (wanted: string, test: (value: unknown) => boolean): Validator =>
  (value, path) =>
    test(value)
      ? undefined
      : `${path || 'it'} is ${value === undefined ? 'missing' : `not ${wanted}`}`

const text = createValidator('a string', (value) => typeof value === 'string')
const isNumber = (value: unknown): value is number => Number.isFinite(value)
const nonNegative = createValidator('a number from 0 up', (value) => isNumber(value) && value >= 0)
const number = createValidator('a number', isNumber)
const boolean = createValidator('true or false', (value) => typeof value === 'boolean')
const anyObject = createValidator('an object', isObject)
const anyArray = createValidator('an array', Array.isArray)
const positive = createValidator('a number above 0', (value) => isNumber(value) && value > 0)
const time = createValidator(
  'a time',
  (value) => typeof value === 'string' && !Number.isNaN(Date.parse(value)),
)
const histogram = createValidator('an HdrHistogram', (value) => {
  try {
    return decodeHistogram(String(value)).totalCount > 0
  } catch {
    return false
  }
})

const oneOf = (...values: string[]) =>
  createValidator(`one of ${values.join(', ')}`, (value) => values.includes(value as string))

const optional =
  (check: Validator): Validator =>
  (value, path) =>
    value === undefined ? undefined : check(value, path)

const nullable =
  (check: Validator): Validator =>
  (value, path) =>
    value === null ? undefined : check(value, path)

const firstProblem = (problems: (string | undefined)[]) =>
  problems.find((problem) => problem !== undefined)

const object =
  (members: Record<string, Validator>): Validator =>
  (value, path) => {
    const problem = anyObject(value, path)
    if (problem) return problem

    const values = value as Record<string, unknown>
    return firstProblem(
      Object.entries(members).map(([name, check]) =>
        check(values[name], path ? `${path}.${name}` : name),
      ),
    )
  }

const list =
  (check: Validator, {minLength = 0} = {}): Validator =>
  (value, path) => {
    const problem = anyArray(value, path)
    if (problem) return problem
    const elements = value as unknown[]
    if (elements.length < minLength) return `${path} is empty`
    return firstProblem(elements.map((element, i) => check(element, `${path}[${i}]`)))
  }

/** Members for `object` that all have the same validator. */
const sameForAll = (check: Validator, ...names: string[]) =>
  Object.fromEntries(names.map((name) => [name, check]))

const totals = {
  ...sameForAll(
    nonNegative,
    'messages',
    'bytes',
    'seconds',
    'rate',
    'byte_rate',
    'errors',
    'retries',
    'reconnects',
  ),
  ...sameForAll(nonNegative, 'lost', 'duplicates', 'redelivered'),
  ...sameForAll(optional(nonNegative), 'sent', 'not_sent', 'unanswered'),
  error_messages: list(object({message: text, count: nonNegative})),
  latency: optional(
    object({
      of: text,
      count: positive,
      histogram,
      p95: optional(nonNegative),
      ...sameForAll(
        nonNegative,
        'min',
        'mean',
        'max',
        'stddev',
        'p50',
        'p90',
        'p99',
        'p999',
        'p9999',
      ),
    }),
  ),
}

const pauses = list(object(sameForAll(nonNegative, 'start', 'duration')))
const delivery = object({
  ...sameForAll(
    nonNegative,
    'acknowledged',
    'undelivered',
    'unknown',
    'unknown_delivered',
    'out_of_order',
  ),
  lost_sequences: list(list(nonNegative, {minLength: 2})),
  lost_sequences_exact: boolean,
  conclusive: boolean,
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
  ...sameForAll(nonNegative, 'cpus', 'memory', 'load', 'threads'),
})

const limit = optional(
  object({by: oneOf(...Object.keys(LIMITS)), reason: text, wanted_rate: optional(nonNegative)}),
)

const result = object({
  format: oneOf('nats-bench/1'),
  id: text,
  started: time,
  name: optional(text),
  timed: text,
  plan: object({
    kind: oneOf(...KINDS),
    clients: nonNegative,
    repeat: nonNegative,
    size: nonNegative,
    rate: optional(nonNegative),
    sleep: optional(nonNegative),
    duration: optional(nonNegative),
    warmup: optional(nonNegative),
    subscribers: optional(nonNegative),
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
    jetstream: boolean,
    tls: boolean,
    max_payload: nonNegative,
    rtt: nonNegative,
  }),
  stream: optional(anyObject),
  leader: optional(text),
  runs: list(
    object({
      ...totals,
      started: time,
      wanted_rate: optional(nonNegative),
      backlog: optional(nonNegative),
      publishers: optional(object(totals)),
      delivery: optional(delivery),
      clients: list(
        object({
          ...totals,
          client: nonNegative,
          role: oneOf(...ROLES),
          agent: optional(text),
          server: optional(text),
        }),
      ),
      timeline: object({interval_ms: positive, messages: list(nonNegative)}),
      latency_timeline: optional(
        object({
          interval_ms: positive,
          p50: list(nullable(nonNegative)),
          p99: list(nullable(nonNegative)),
        }),
      ),
      interrupted: optional(boolean),
    }),
    {minLength: 1},
  ),
  rate: object(sameForAll(nonNegative, 'min', 'median', 'max')),
  warnings: list(text),
  assertions: optional(list(object({assertion: text}))),
  incomplete: optional(boolean),
  highest_rate: optional(nonNegative),
  limit,
  steps: optional(
    list(
      object({
        wanted_rate: positive,
        ...sameForAll(nonNegative, 'rate', 'seconds'),
        ...sameForAll(optional(nonNegative), 'p50', 'p99'),
        passed: boolean,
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
        clients: list(nonNegative),
        late: optional(nonNegative),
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
