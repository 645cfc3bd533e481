// Prepares the bucket for `bench kv` and `bench object`. A benchmark that puts creates a missing
// bucket, and one that gets needs an existing one. Keys and objects have the names `0`, `1`, ….
// The `facts` of a set-up go to the clients.

import {NotFoundError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {type StreamConfig, type StreamInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {applyBucketOptions} from '#core/jetstream/bucket/config.ts'
import {type BucketKind, bucketInfo, KV, OBJECT, toStreamName} from '#core/jetstream/bucket/kind.ts'
import {listSubjects} from '#core/jetstream/read/subjects.ts'
import {newObjectConfig} from '#topics/object/config.ts'
import {metaSubject, metaSubjectFilter} from '#topics/object/meta.ts'
import type {BucketPlan} from '../plan/plan.ts'
import type {SetupContext, WorkloadSetup} from '../workload/workload.ts'
import type {DryRunContext} from './check-context.ts'
import {BUCKET_DESCRIPTION, isCreatedByBenchmark} from './own-stream.ts'
import {purgeAndReport} from './purge.ts'
import {createAndWait, reconfigure, withOpenFields} from './reconfigure.ts'

const toBucketOptions = ({storage, replicas, maxBytes}: BucketPlan) => ({
  description: BUCKET_DESCRIPTION,
  storage,
  replicas,
  'max-bucket-size': maxBytes,
})

const toStreamConfig = (kind: BucketKind, bucket: BucketPlan): StreamConfig =>
  kind === KV
    ? applyBucketOptions(newKvConfig(bucket), toBucketOptions(bucket))
    : newObjectConfig(bucket.name, toBucketOptions(bucket))

export const setUpPuttingKeys = (context: SetupContext<'bucket'>): Promise<WorkloadSetup> =>
  setUpPutting(context, KV)

export const setUpPuttingObjects = (context: SetupContext<'bucket'>): Promise<WorkloadSetup> =>
  setUpPutting(context, OBJECT)

/** For a dry run: whether the bucket exists, or can be created. */
export async function checkBenchBucket(
  {plan, api, dryRun, defaults, info}: DryRunContext,
  createsMissingBucket: boolean,
): Promise<void> {
  if (info) return

  const kind = plan.kind.startsWith('object') ? OBJECT : KV
  const wanted = withOpenFields(toStreamConfig(kind, plan.bucket!), plan)
  if (createsMissingBucket) await dryRun.simulateCreateStream(await defaults.complete(wanted))
  else await findBucket(api, kind, plan.bucket!.name)
}

/** @throws NotFoundError that names the benchmark which fills the bucket */
const findBucket = (api: JetStreamApi, kind: BucketKind, name: string) =>
  bucketInfo(api, kind, name).catch((error) => {
    if (!(error instanceof NotFoundError)) throw error
    const fill = shellLine`nats bench ${kind.topic} put --bucket ${name}`
    throw new NotFoundError(
      error.message,
      `select another one with --bucket, or create and fill it: ${fill}`,
    )
  })

/** Finds or creates the bucket. */
async function setUpPutting(
  context: SetupContext<'bucket'>,
  kind: BucketKind,
): Promise<WorkloadSetup> {
  const {plan, api} = context
  const config = toStreamConfig(kind, plan.bucket)
  const found = await ifFound(streamInfo(api, config.name))
  const info = found
    ? await applyGivenFlags(found, config, context)
    : await createAndWait(
        {...withOpenFields(config, plan), bucket: kind},
        `bucket ${plan.bucket.name}`,
        context,
      )

  if (plan.bucket.purge) await purgeAndReport(context, info)
  return {
    facts: collectFacts(info, NOT_COUNTED),
    stream: info.config,
    leader: info.cluster?.leader,
    target: info,
  }
}

/** The flags that can change an existing bucket, with the field of its stream and its title. */
const CHANGEABLE_SETTINGS = {
  storage: {field: 'storage', title: 'storage'},
  replicas: {field: 'num_replicas', title: 'replicas'},
  history: {field: 'max_msgs_per_subject', title: 'history'},
  maxbytes: {field: 'max_bytes', title: 'maximum bytes'},
}

/**
 * Applies the flags that the user has typed to an existing bucket, if a benchmark has created it.
 * It reports the settings that then still differ from `wanted`.
 */
async function applyGivenFlags(
  found: StreamInfo,
  wanted: StreamConfig,
  context: SetupContext<'bucket'>,
): Promise<StreamInfo> {
  const {name, given: givenFlags = []} = context.plan.bucket
  const changes = givenFlags
    .map((flag) => CHANGEABLE_SETTINGS[flag].field)
    .filter((field) => wanted[field] !== found.config[field])
    .map((field) => [field, wanted[field]])
  const shouldReconfigure = changes.length > 0 && isCreatedByBenchmark(found.config)
  const config = {...found.config, ...Object.fromEntries(changes)}
  const info = shouldReconfigure
    ? await reconfigure(found, config, `bucket ${name}`, context)
    : found

  const differences = listDifferences(info.config, wanted).join(', ')
  if (differences) {
    context.reporter.inform(
      shouldReconfigure
        ? `Bucket ${name} keeps ${differences}`
        : `Using the existing bucket ${name} unchanged: ${differences}`,
    )
  }
  return info
}

const listDifferences = (existing: StreamConfig, wanted: StreamConfig): string[] =>
  Object.values(CHANGEABLE_SETTINGS)
    .filter(({field}) => wanted[field] !== undefined && wanted[field] !== existing[field])
    .map(({field, title}) => `${title} ${existing[field]}`)

/** A key-value bucket (ADR-8). */
const newKvConfig = ({name, history = 1}: BucketPlan): StreamConfig => ({
  name: toStreamName(KV, name),
  subjects: [`$KV.${name}.>`],
  retention: 'limits',
  max_msgs_per_subject: history,
  discard: 'new',
  allow_rollup_hdrs: true,
  deny_delete: true,
  allow_direct: true,
})

const NOT_COUNTED = 0

/** @param nameCount how many names from `0` on exist without a gap */
const collectFacts = ({config}: StreamInfo, nameCount: number) => ({
  direct: config.allow_direct === true,
  values: nameCount,
})

/** @throws NotFoundError */
export const setUpGettingKeys = (context: SetupContext<'bucket'>): Promise<WorkloadSetup> => {
  const {name} = context.plan.bucket
  return setUpGetting(context, KV, `$KV.${name}.*`, (key) => `$KV.${name}.${key}`)
}

/** @throws NotFoundError */
export const setUpGettingObjects = (context: SetupContext<'bucket'>): Promise<WorkloadSetup> => {
  const {name} = context.plan.bucket
  return setUpGetting(context, OBJECT, metaSubjectFilter(name), (object) =>
    metaSubject(name, object),
  )
}

/**
 * Finds the bucket.
 *
 * @param wildcard matches the subjects of all keys or objects
 * @param subjectOf returns the subject of one name
 */
async function setUpGetting(
  {plan, api}: SetupContext<'bucket'>,
  kind: BucketKind,
  wildcard: string,
  subjectOf: (name: string) => string,
): Promise<WorkloadSetup> {
  const info = await findBucket(api, kind, plan.bucket.name)
  const forResult = {stream: info.config, leader: info.cluster?.leader}
  // A run that ends by time, such as the warm-up, starts again after the last name. Only such a
  // run needs the number of names.
  if (plan.messages !== undefined && !plan.warmup) {
    return {facts: collectFacts(info, NOT_COUNTED), ...forResult}
  }

  const subjects = await listSubjects(api, info, wildcard)
  const present = new Set(subjects.map(({name}) => name))

  // Stop at the first missing name. In a put that ended by time, each client wrote every nth name,
  // and the quicker clients got further, so the last names can have gaps.
  let nameCount = 0
  while (present.has(subjectOf(String(nameCount)))) nameCount++
  return {facts: collectFacts(info, nameCount), ...forResult}
}
