// The streams of benchmarks refuse new messages when they are full. This file estimates whether the
// runs will fit, and suggests flags that make room.

import {CliError, ExitCode} from '#core/base/errors.ts'
import {deleteStream} from '#core/jetstream/api/destructive/requests.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {storedSize} from '#core/jetstream/loss/publication.ts'
import {encodeHeaders, parseHeaders} from '#core/message/headers.ts'
import {bytes} from '#core/output/human.ts'
import {type BenchmarkPlan, kinds} from '../../kinds/index.ts'
import {GIB} from '../../plan/plan.ts'
import {subjectDigits} from '../../plan/subjects.ts'
import type {Run} from '../../result/result.ts'
import {isCreatedByBenchmark, isOwnStream} from '../../setup/own-stream.ts'
import type {SetupContext} from '../../workload/workload.ts'

const MIB = 1024 ** 2
/** The header of --dedup. */
const ID_BYTES = 52
/** A suggested limit has room for what the estimate leaves out, such as the headers of batches. */
const RESERVE_FACTOR = 1.1
const RESERVE_BYTES_PER_MESSAGE = 256

/**
 * Warns if the runs of a plan will overfill their stream or bucket. If the account has allowed it
 * less than the default size, the benchmark fails instead, and an unused stream is deleted.
 *
 * @param info the stream before --purge
 * @throws CliError (Partial) in that case
 */
export async function checkCapacity(
  context: SetupContext & {plan: BenchmarkPlan},
  info: StreamInfo,
): Promise<void> {
  const {plan, api, announcement, reporter} = context
  const overfill = describeOverfill(plan, info)
  if (!overfill) return

  const hint = suggestRoom(plan, info)
  if (isDefaultSizeReduced(plan, info)) {
    // An unused stream would keep its share of the account.
    const {last_seq: last, consumer_count: consumers} = info.state
    if (last === 0 && consumers === 0) await deleteStream(api, info.config.name, announcement)
    throw new CliError(`messages would fail: ${overfill}`, {exitCode: ExitCode.Partial, hint})
  }
  reporter.inform(`Messages will fail: ${overfill}; ${hint}`)
}

/** Whether the set-up has made the stream smaller than the default of --maxbytes, which is GIB. */
function isDefaultSizeReduced({stream, bucket}: BenchmarkPlan, {config}: StreamInfo): boolean {
  // The set-up changes a bucket only if a benchmark has created it. With --create, it also changes
  // a stream that merely has the default name.
  const isSizedByBenchmark = bucket
    ? isCreatedByBenchmark(config)
    : stream?.create && isOwnStream(config)
  return (
    Boolean(isSizedByBenchmark) &&
    (bucket ?? stream)?.maxBytes === GIB &&
    Number(config.max_bytes) < GIB
  )
}

function describeOverfill(plan: BenchmarkPlan, info: StreamInfo): string | undefined {
  const {config} = info
  const limit = Number(config.max_bytes)
  const keepsAll = config.discard === 'new' && config.retention === 'limits' && !config.max_age
  const {added, kept} = estimateBytes(plan, info)
  if (!keepsAll || !(limit > 0) || added + kept <= limit) return undefined

  const runs = plan.repeat > 1 ? ` in ${plan.repeat} runs` : ''
  const present = kept > 0 ? ` and already has ${bytes(kept)}` : ''
  const what = plan.bucket ? `bucket ${plan.bucket.name}` : `stream ${config.name}`
  return `the benchmark stores at least ${bytes(added)}${runs}, but ${what} is limited to ${bytes(limit)}${present}`
}

/** Whether the server has refused messages because their stream had reached a limit. */
export function hasFullStream(runs: Run[]): boolean {
  const errors = runs.flatMap((run) => (run.publishers ?? run).error_messages)
  return errors.some(({message}) =>
    /maximum (bytes|messages( per subject)?) exceeded/.test(message),
  )
}

/** The hint for runs whose messages were rejected by a full stream or bucket. */
export function explainOverfill(plan: BenchmarkPlan, info: StreamInfo, runs: Run[]) {
  if (!hasFullStream(runs)) return undefined
  return `the ${plan.bucket ? 'bucket' : 'stream'} is full: ${suggestRoom(plan, info)}`
}

function suggestRoom(plan: BenchmarkPlan, info: StreamInfo): string {
  const {stream, bucket} = plan
  const {config} = info
  const less = 'send fewer or smaller messages'
  if (!(bucket ? isCreatedByBenchmark(config) : isOwnStream(config))) {
    return `use another ${bucket ? '--bucket' : '--stream'}, or ${less}`
  }

  const limit = Number(config.max_bytes)
  const {added, kept, messages} = estimateBytes(plan, info)
  const needed = RESERVE_FACTOR * (added + kept) + RESERVE_BYTES_PER_MESSAGE * messages
  // Without a rate, nobody knows how many messages a duration or a warm-up will store.
  const canSuggestSize = added + kept > limit && (plan.rate || !(plan.duration || plan.warmup))
  const size = canSuggestSize ? `--maxbytes ${Math.ceil(needed / MIB)}MB` : 'a higher --maxbytes'
  const canPurge = kept > 0 && added <= limit && 'purge' in kinds[plan.kind].flags
  const purge = canPurge ? '--purge or ' : ''
  const create = stream && !stream.create ? ' with --create' : ''
  const wasReduced = stream?.maxBytes === GIB && limit < GIB
  const condition = wasReduced ? ' if the account allows it' : ''
  // For example: use --purge or --maxbytes 1500MB with --create, or send fewer or smaller messages
  return `use ${purge}${size}${create}${condition}, or ${less}`
}

/**
 * The messages of a run, and of all runs, at least. Without a rate, a run that is limited by time
 * counts as one message, and the warm-up as none.
 */
function countMessages({messages, duration, rate, repeat, warmup = 0}: BenchmarkPlan) {
  const within = (ms: number) => Math.ceil(((rate ?? 0) * ms) / 1000)
  const perRun = Math.max(
    1,
    duration ? Math.min(messages ?? Infinity, within(duration)) : (messages ?? 0),
  )
  return {perRun, total: perRun * repeat + within(warmup)}
}

/** The bytes that the runs add at least, and those that remain of the present messages. */
function estimateBytes(plan: BenchmarkPlan, {config, state}: StreamInfo) {
  const {stream, bucket, subject, subjects} = plan
  const {perRun, total} = countMessages(plan)
  // The plan of `kv put` always has a history, and that of `object put` has none.
  const isObject = bucket !== undefined && bucket.history === undefined

  // Each run writes the same keys, objects or subjects, and the stream may keep only the latest.
  // `randomize` is the number of random keys, and `subjects` the number of subjects.
  const writtenSubjects = Math.min(total, bucket ? (bucket.randomize ?? perRun) : (subjects ?? 1))
  const perSubject = isObject ? 1 : Number(config.max_msgs_per_subject)
  const history = perSubject > 0 ? perSubject : Infinity
  const messages = Math.min(total, writtenSubjects * history)

  const token = subjects ? `.${'0'.repeat(subjectDigits(subjects))}` : ''
  const storedSubject = bucket ? `$KV.${bucket.name}.0` : subject + token
  const headers = encodeHeaders(parseHeaders(plan.headers))?.length ?? 0
  const added =
    messages *
    storedSize(config, storedSubject, plan.size + headers + (stream?.dedup ? ID_BYTES : 0))

  // An object has a subject for its chunks, and one for its metadata.
  const oldSubjects = Number(state.num_subjects ?? 0) / (isObject ? 2 : 1)
  const oldMessages = isObject ? oldSubjects : Number(state.messages)
  if ((stream ?? bucket)?.purge || oldMessages === 0) return {added, kept: 0, messages}

  // Assume that the runs write to as many of the present subjects as they can. On each of those,
  // the old and new messages beyond the history push out old ones.
  const oldPerSubject = oldMessages / Math.max(1, oldSubjects)
  const newPerSubject = messages / writtenSubjects
  const excessPerSubject = Math.max(0, oldPerSubject + newPerSubject - history)
  const replacedShare = (Math.min(writtenSubjects, oldSubjects) * excessPerSubject) / oldMessages
  return {added, kept: Math.floor(Number(state.bytes) * Math.max(0, 1 - replacedShare)), messages}
}
