import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {encodeHeaders, parseHeaders} from '#core/message/headers.ts'
import {checkSubject} from '#core/message/subject.ts'
import {type BenchKindName, type BenchmarkPlan, kinds} from '../kinds/index.ts'
import {getMessageCount} from '../kinds/settings.ts'
import type {BenchOptions} from '../plan/flags.ts'
import {parseAssertion} from '../result/assertions.ts'

const MESSAGES = 100_000
const DEFAULT_SUBJECTS = 100_000
const SIZE = 128
const IDLE_MS = 30_000
const STEP_MS = 3000

/**
 * Creates the plan of a benchmark. Checks everything that needs no server.
 *
 * @param payloadSize the size of the file of --payload
 * @throws UsageError that names the flag
 */
export function createPlan(
  kind: BenchKindName,
  options: BenchOptions,
  payloadSize?: number,
): BenchmarkPlan {
  const {subscribers, settings} = kinds[kind]
  const {subject, multisubject, sleep, throughput} = options
  checkOptions(kind, options, payloadSize)
  const size = chooseSize(kind, options, payloadSize)

  const plan: BenchmarkPlan = {
    kind,
    subject,
    clients: options.clients ?? 1,
    subscribers: subscribers && (options.subscribers ?? 1),
    messages: getMessageCount(options, MESSAGES),
    duration: options.duration || undefined,
    warmup: options.warmup || undefined,
    repeat: options.repeat ?? 1,
    idleTimeout: options['idle-timeout'] ?? IDLE_MS,
    size,
    payload: options.payload,
    randomPayload: options['random-payload'] || undefined,
    headers: options.header,
    rate: throughput || undefined,
    sleep: sleep || undefined,
    subjects: multisubject ? (options.multisubjectmax ?? DEFAULT_SUBJECTS) : undefined,
    randomSubjects: multisubject && options.multisubjectrandomize ? true : undefined,
    ...settings?.(options),
  }
  checkRate(plan, options)

  const given = BUCKET_FLAGS.filter((flag) => options[flag] !== undefined)
  if (plan.bucket && given.length > 0) plan.bucket.given = given
  return {...plan, ...planSearch(kind, options), assertions: checkAssertions(options)}
}

function checkOptions(kind: BenchKindName, options: BenchOptions, payloadSize?: number): void {
  const {hasWildcards: wildcards} = kinds[kind]
  const {subject, multisubject, sleep, throughput} = options
  if (subject !== undefined) {
    checkSubject(subject, 'subject', {wildcards})
    if (wildcards && multisubject) checkSubject(`${subject}.*`, 'subject', {wildcards})
  }

  encodeHeaders(parseHeaders(options.header))
  if (payloadSize !== undefined) checkPayload(options)
  if (options['idle-timeout'] === 0) {
    throw new UsageError('--idle-timeout must be more than 0, for example 30s')
  }
  if (throughput && sleep) throw new UsageError('--throughput and --sleep cannot be combined')
}

/** The size of a body in bytes. Some kinds need room for a sequence number in it. */
function chooseSize(kind: BenchKindName, options: BenchOptions, payloadSize?: number): number {
  const {minSize, receives} = kinds[kind]
  const least = minSize?.(options) ?? 0
  const size = payloadSize ?? options.size ?? (receives ? 0 : SIZE)
  if (size < least) {
    throw new UsageError(
      `--size must be at least ${least} bytes, because each message must contain a sequence number`,
    )
  }
  if (least > 0 && payloadSize !== undefined) {
    throw new UsageError(
      '--payload cannot be used, because each message must contain a sequence number; use --size',
    )
  }
  return size
}

function planSearch(kind: BenchKindName, options: BenchOptions): Partial<BenchmarkPlan> {
  if (!options['find-rate']) return {}
  const other = kinds[kind].searchedWith
  if (other) {
    throw new UsageError(
      '--find-rate needs a benchmark that supports --rate, and measures responses or deliveries',
      `use nats bench ${other}`,
    )
  }

  const flag = (['msgs', 'repeat', 'sleep'] as const).find((name) => options[name])
  if (flag) {
    throw new UsageError(
      `--find-rate and --${flag} cannot be combined`,
      '--duration sets the length of a step, and --rate the highest rate to try',
    )
  }
  const {duration, throughput} = options
  return {
    findRate: true,
    messages: undefined,
    duration: duration || STEP_MS,
    rate: throughput || undefined,
  }
}

function checkAssertions({assert: texts, 'find-rate': findRate}: BenchOptions) {
  for (const {text, name, relative} of (texts ?? []).map(parseAssertion)) {
    if (relative) {
      throw new UsageError(
        `--assert ${quote(text)} needs another result to compare with`,
        'save both with --json, and use nats bench compare',
      )
    }
    if (name === 'highest_rate' && !findRate) {
      throw new UsageError(`--assert ${quote(text)} needs --find-rate`)
    }
  }
  return texts
}

function checkPayload(options: BenchOptions): void {
  const flag = (['size', 'random-payload'] as const).find((flag) => options[flag])
  if (!flag) return
  throw new UsageError(`--${flag} and --payload cannot be combined; the file is the whole body`)
}

function checkRate({rate, clients}: BenchmarkPlan, {multisubject, ...given}: BenchOptions): void {
  if (rate !== undefined && rate / clients < 1e-3) {
    throw new UsageError(
      '--throughput is too low: each client would send less than one message in 15 minutes',
    )
  }

  if (multisubject) return
  const {multisubjectmax: count = DEFAULT_SUBJECTS, multisubjectrandomize: isRandom} = given
  if (count !== DEFAULT_SUBJECTS) throw new UsageError('--multisubjectmax needs --multisubject')
  if (isRandom) throw new UsageError('--multisubjectrandomize needs --multisubject')
}

const BUCKET_FLAGS = ['storage', 'replicas', 'maxbytes', 'history'] as const

/** Flags that only affect a new stream. */
const NEW_STREAM_FLAGS = ['storage', 'replicas', 'maxbytes', 'dedupwindow', 'persistasync'] as const

/** The given flags that have no effect without --create. */
export const unusedFlags = (kind: BenchKindName, options: BenchOptions): string[] =>
  'create' in kinds[kind].flags && !options.create
    ? NEW_STREAM_FLAGS.filter((flag) => options[flag] !== undefined)
    : []
