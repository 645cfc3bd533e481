// Prepares the stream of a benchmark that publishes, once before the clients start. For --dry-run,
// `checkPublishing` looks for the same errors as `setUpStream`, without changing anything.
// --create changes an existing stream only if it is meant for benchmarks (`isOwnStream`).

import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import {didYouMean} from '#core/base/flag-words.ts'
import type {Integer} from '#core/base/integers.ts'
import {toRequirement} from '#core/base/server-versions.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {
  checkFeaturesOfVersion,
  jetstreamVersion,
  listMissingFeatures,
  type Requirement,
} from '#core/jetstream/api/requirements.ts'
import {
  type StreamConfig,
  type StreamInfo,
  streamInfo,
  streamNames,
} from '#core/jetstream/api/streams.ts'
import {USE_OWN_STREAM} from '#core/jetstream/hints/failure.ts'
import {getSubjectFilter, type SettingsWith} from '../plan/plan.ts'
import type {SetupContext, WorkloadSetup} from '../workload/workload.ts'
import type {DryRunContext} from './check-context.ts'
import {findUnchangeableSetting, isOwnStream, STREAM_DESCRIPTION} from './own-stream.ts'
import {purgeAndReport} from './purge.ts'
import {
  checkSubjectsReachStream,
  probeByRequest,
  probeByTrace,
  storesSubjectDirectly,
} from './reach.ts'
import {createAndWait, reconfigure, withOpenFields} from './reconfigure.ts'

const CREATE_HINT = 'create it with --create, or select another one with --stream'

const ATOMIC: Requirement = toRequirement('an atomic batch', 'atomicBatch')
const FAST: Requirement = toRequirement('a fast batch', 'fastBatch')

const BATCH_KINDS = {
  atomic: {needs: ATOMIC, field: 'allow_atomic'},
  fast: {needs: FAST, field: 'allow_batched'},
}

/**
 * Finds, creates (--create) or purges (--purge) the stream to publish to.
 *
 * @param batchKind the kind of batches that the stream has to allow
 * @throws NotFoundError; CliError if the stream does not accept the subject or this way of
 *   publishing
 */
export async function setUpStream(
  context: SetupContext<'subject' | 'stream'>,
  batchKind?: keyof typeof BATCH_KINDS,
): Promise<WorkloadSetup> {
  const {plan, api} = context
  const version = await checkServerVersion(api, plan, batchKind)
  const info = await findOrCreate(context, version)
  const {config, cluster} = info
  checkAllowsBatches(config, batchKind)

  if (plan.stream.purge) await purgeAndReport(context, info)
  return {facts: {}, stream: config, leader: cluster?.leader, target: info}
}

/** The checks of `setUpStream`, for a dry run. */
export async function checkPublishing(context: DryRunContext): Promise<void> {
  const {api, dryRun, defaults, info} = context
  const plan = context.plan as SettingsWith<'subject' | 'stream'>
  const {name, create} = plan.stream
  // The kinds `js pub atomic` and `js pub fast` are named after their batches.
  const batchKind = (['atomic', 'fast'] as const).find((one) => context.plan.kind.endsWith(one))
  const wanted = toWantedConfig(plan, await checkServerVersion(api, plan, batchKind), info?.config)
  if (!info && !create) throw missingStreamError(api, name)
  if (!info || (create && isOwnStream(info.config))) {
    // The stream of an earlier benchmark is checked like a new one, after its storage is released.
    dryRun.simulateDeleteStream(name)
    await dryRun.simulateCreateStream(await defaults.complete(withOpenFields(wanted, plan)))
    return checkAllowsBatches(wanted, batchKind)
  }

  const {config} = info
  if (create) checkSameStorage(config, wanted)
  await checkSubjectsReachStream(config, plan, probeByTrace(api), api.reporter)
  checkAllowsBatches(config, batchKind)
}

/** @returns the version of the server */
async function checkServerVersion(
  api: JetStreamApi,
  plan: SettingsWith<'stream'>,
  batchKind: keyof typeof BATCH_KINDS | undefined,
): Promise<string> {
  const version = await jetstreamVersion(api)
  checkFeaturesOfVersion(version, [
    ...(batchKind ? [BATCH_KINDS[batchKind].needs] : []),
    ...(plan.stream.persistAsync ? [toRequirement('--persistasync', 'persistMode')] : []),
  ])
  return version
}

function checkAllowsBatches(
  config: StreamConfig,
  batchKind: keyof typeof BATCH_KINDS | undefined,
): void {
  if (!batchKind || config[BATCH_KINDS[batchKind].field]) return
  throw new CliError(`stream ${config.name} does not allow ${batchKind} batches`, {
    hint: USE_OWN_STREAM,
  })
}

export const missingStreamError = (api: JetStreamApi, name: string, hint = CREATE_HINT) =>
  new NotFoundError(`stream ${name} does not exist`, hint, async () =>
    didYouMean(name, await streamNames(api)),
  )

async function findOrCreate(
  context: SetupContext<'subject' | 'stream'>,
  version: string,
): Promise<StreamInfo> {
  const {plan, api} = context
  const {name, create} = plan.stream
  const found = await ifFound(streamInfo(api, name))
  const wanted = toWantedConfig(plan, version, found?.config)
  if (!found && !create) throw missingStreamError(api, name)
  if (!found) return createAndWait(withOpenFields(wanted, plan), `stream ${name}`, context)
  if (create && isOwnStream(found.config)) return updateOwnStream(found, wanted, context)

  if (create) checkSameStorage(found.config, wanted)
  await checkSubjectsReachStream(found.config, plan, probeByRequest(api), api.reporter)
  return found
}

type WantedConfig = StreamConfig & {subjects: string[]}

/**
 * The configuration for --create, as in the Go client. Where possible, it also allows atomic and
 * fast batches, so that all ways of publishing can be compared on the same stream.
 */
function toWantedConfig(
  plan: SettingsWith<'subject' | 'stream'>,
  version: string,
  existing: StreamConfig | undefined,
): WantedConfig {
  const {name, storage, replicas, maxBytes, dedupWindow, persistAsync} = plan.stream
  // An update cannot turn asynchronous persistence off. So the stream keeps it, unless another
  // setting makes it necessary to create the stream again.
  const staysAsync = existing?.persist_mode === 'async' && !findUnchangeableSetting(plan, existing)
  const isAsync = persistAsync || staysAsync
  const supports = (feature: Requirement) => listMissingFeatures(version, [feature]).length === 0
  return {
    name,
    description: STREAM_DESCRIPTION,
    subjects: [getSubjectFilter(plan)],
    retention: 'limits',
    // Publishing to a full stream must fail, because deleting old messages would affect the result.
    discard: 'new',
    storage: storage ?? 'file',
    num_replicas: replicas ?? 1,
    max_bytes: maxBytes as Integer,
    allow_direct: true,
    ...(dedupWindow === undefined ? {} : {duplicate_window: dedupWindow as Integer}),
    // The server does not combine atomic batches with asynchronous persistence.
    ...(supports(ATOMIC) && !isAsync ? {allow_atomic: true} : {}),
    ...(supports(FAST) ? {allow_batched: true} : {}),
    ...(isAsync ? {persist_mode: 'async'} : {}),
  }
}

/** Updates the stream of an earlier benchmark for --create. */
async function updateOwnStream(
  found: StreamInfo,
  wanted: WantedConfig,
  context: SetupContext<'subject' | 'stream'>,
): Promise<StreamInfo> {
  const {plan, reporter} = context
  const before = found.config
  const {name, subjects = []} = before
  const allSubjects = storesSubjectDirectly(before, plan)
    ? subjects
    : [...subjects, ...wanted.subjects]
  if (wanted.persist_mode === 'async' && !plan.stream.persistAsync) {
    reporter.inform(
      `Stream ${name} keeps its asynchronous persistence; use another --stream to measure without it`,
    )
  }

  // A stream that is created again keeps only its subjects. An update keeps all other settings too,
  // and must not mark a stream of the user as one that benchmarks may delete.
  const isCreatedAgain = findUnchangeableSetting(plan, before) !== undefined
  const keptSettings = isCreatedAgain ? {} : {...before, ...wanted, description: before.description}
  return reconfigure(
    found,
    {...wanted, ...keptSettings, subjects: allSubjects},
    `stream ${name}`,
    context,
  )
}

function checkSameStorage(
  {name, storage, num_replicas: replicas}: StreamConfig,
  wanted: StreamConfig,
): void {
  if (storage === wanted.storage && replicas === wanted.num_replicas) return
  throw new CliError(
    `stream ${name} already exists with storage ${storage} and ${replicas} replicas, not ${wanted.storage} and ${wanted.num_replicas}`,
    {
      exitCode: ExitCode.Conflict,
      hint: `omit --create to use it unchanged, or create another one with --stream NAME`,
    },
  )
}
