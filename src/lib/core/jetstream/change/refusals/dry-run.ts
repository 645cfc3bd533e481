import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import type {Json} from '#core/base/json.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {SubjectIndex} from '#core/message/subject-index.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {
  type FailedRequest,
  findFailedRequest,
  type JetStreamApi,
  withRequest,
} from '../../api/api.ts'
import {ApiError, ifFound, isOffline, withErrorPrefix} from '../../api/api-error.ts'
import {type ConsumerConfig, listReachableConsumers} from '../../api/consumers.ts'
import type {ConsumerOperation, StreamOperation} from '../../api/destructive/operation.ts'
import {ErrorCode} from '../../api/error-codes.ts'
import {checkFeaturesOfVersion, jetstreamVersion} from '../../api/requirements.ts'
import {
  listStoredSubjects,
  type StreamConfig,
  streamNames,
  streamSettings,
} from '../../api/streams.ts'
import {CONSUMER_FIELDS} from '../../config/consumer-fields.ts'
import {type Fields, listDifferences, listRequiredFeatures} from '../../config/fields.ts'
import {isFixed} from '../../config/fixed.ts'
import {STREAM_FIELDS} from '../../config/stream-fields.ts'
import {checkRules, exceeds, toRefusal} from '../refusal.ts'
import {checkFirstSequence} from '../send.ts'
import {checkReplicasPossible} from '../single-server.ts'
import {CONSUMER_RULES, LIMITED_FIELDS, OLD_CONSUMER_RULES} from './consumer-rules.ts'
import {checkOrigins} from './origins.ts'
import {AccountRoom, type RestoredSize} from './room.ts'
import {INVALID_STREAM, STREAM_RULES} from './stream-rules.ts'

type Change = FailedRequest['change']

/** A stream after the changes that were checked so far. */
type StreamWithConsumers = {config: StreamConfig; consumers: Map<string, ConsumerConfig>}

/**
 * Finds out what servers would refuse, with requests that only read. Real runs leave that to the
 * server. Each accepted change counts for the following ones, so check them one after the other.
 *
 * It covers common mistakes, and is not meant to become a copy of the server: do not add rules.
 *
 * The methods change nothing on the server. They throw the error of the real run: an ApiError, or a
 * CliError for an old server.
 */
export class DryRun {
  /** Whether to ask which existing streams store a new subject. False if the caller has checked. */
  checksOwners = true
  private readonly api: JetStreamApi
  private readonly version: string
  /** Whether the server is older than 2.10. */
  private readonly hasOldConsumerChecks: boolean

  // The following fields hold the state that the server would have after the accepted changes.
  /** The streams and storage that the account still allows; undefined if that cannot be read. */
  private readonly accountRoom: AccountRoom | undefined
  /** Created, updated or restored in this dry run. They take the place of those on the server. */
  private readonly plannedStreams = new Map<string, StreamConfig>()
  /** Also has the earlier versions of a stream that was planned again. */
  private readonly plannedBySubject = new SubjectIndex<StreamConfig>()
  /**
   * The streams whose consumers are known. A new stream is added at once, and an existing one when
   * its consumers are first needed. Simulated changes of consumers are applied to these entries.
   */
  private readonly streamsWithConsumers = new Map<string, StreamWithConsumers>()
  private readonly deletedStreams = new Set<string>()

  private constructor(api: JetStreamApi, version: string, accountRoom: AccountRoom | undefined) {
    this.api = api
    this.version = version
    this.hasOldConsumerChecks = !serverHas(version, 'revisedConsumerChecks')
    this.accountRoom = accountRoom
  }

  static async begin({asOptional: api}: JetStreamApi): Promise<DryRun> {
    const version = await jetstreamVersion(api)
    const accountRoom = await tryDryRunRequest(
      'the limits of the account',
      AccountRoom.read(api, version),
      api.reporter,
    )
    return new DryRun(api, version, accountRoom)
  }

  /** Checks the creation of a stream that does not exist, an update, or saving a consumer. */
  async check(operation: StreamOperation | ConsumerOperation, fields?: Fields): Promise<void> {
    const isDeletion = !operation.after
    if (isDeletion) return
    if (operation.kind === 'consumer') {
      return this.simulateSaveConsumer(operation.stream, operation.after)
    }
    return operation.action === 'update'
      ? this.simulateUpdateStream(operation.before, operation.after, fields)
      : this.simulateCreateStream(operation.after, fields)
  }

  /** For a stream that does not exist. */
  simulateCreateStream(config: StreamConfig, fields: Fields = STREAM_FIELDS): Promise<void> {
    const change = {action: 'create', stream: config.name} as const
    return this.checkAsRequest(`Stream ${config.name}`, change, config, async () => {
      await this.checkStreamSettings(config, undefined, fields)
      if (config.sealed) {
        throw toRefusal(INVALID_STREAM, 'stream configuration for create can not be sealed')
      }
      await this.checkAndPlanStream(config, undefined)
    })
  }

  simulateUpdateStream(
    before: StreamConfig,
    after: StreamConfig,
    fields: Fields = STREAM_FIELDS,
  ): Promise<void> {
    checkFirstSequence(before, after)
    const change = {action: 'update', stream: after.name} as const
    return this.checkAsRequest(`Stream ${after.name}`, change, after, async () => {
      await this.checkStreamSettings(after, before, fields)
      const immutable = this.findImmutableChange('stream', before, after, STREAM_FIELDS)
      if (immutable) throw toRefusal(INVALID_STREAM, `${immutable} cannot be changed`)
      await this.checkConsumerLimits(before, after)
      await this.checkAndPlanStream(after, before)
    })
  }

  simulateRestoreStream(
    config: StreamConfig,
    consumerCount: number,
    size: RestoredSize,
  ): Promise<void> {
    const backup = {config, state: {bytes: size.stored}}
    return this.checkAsRequest(
      `Stream ${config.name}`,
      {action: 'restore', stream: config.name},
      backup,
      async () => {
        checkRules(STREAM_RULES, config, this.version)
        // A cluster does not count restored consumers.
        if (!this.api.connection.info?.cluster) this.checkConsumerCount(config, consumerCount)
        // Server 2.9 does not look at the size of the archive.
        const checkedSize = serverHas(this.version, 'checksRestoreSize') ? size : undefined
        await this.checkAndPlanStream(config, undefined, checkedSize)
      },
    )
  }

  simulateDeleteStream(name: string): void {
    this.deletedStreams.add(name)
    this.accountRoom?.release(name)
  }

  /** Creates a consumer, or updates the one that has its name. */
  simulateSaveConsumer(stream: string, config: ConsumerConfig): Promise<void> {
    const name = config.name || config.durable_name || '(ephemeral)'
    const change = {action: 'consumer', stream} as const
    return this.checkAsRequest(`Consumer ${stream} > ${name}`, change, {config}, async () => {
      checkFeaturesOfVersion(this.version, listRequiredFeatures(config, CONSUMER_FIELDS))
      const parentStream = await this.findStreamWithConsumers(stream)
      if (!parentStream) return

      const {consumers} = parentStream
      this.checkConsumer(name, config, parentStream)
      const before = consumers.get(name)
      const immutable =
        before && this.findImmutableChange('consumer', before, config, CONSUMER_FIELDS)
      if (immutable) throw toRefusal(ErrorCode.ConsumerCreate, `${immutable} cannot be changed`)
      if (
        this.hasOldConsumerChecks &&
        before?.opt_start_time &&
        listDifferences(before, config, CONSUMER_FIELDS).length > 0
      ) {
        throw toRefusal(
          ErrorCode.ConsumerCreate,
          'start time can not be updated',
          'server 2.9 refuses any change of such a consumer',
        )
      }
      if (!before) this.checkConsumerCount(parentStream.config, consumers.size + 1)
      consumers.set(name, config)
    })
  }

  async simulateDeleteConsumer(stream: string, name: string): Promise<void> {
    const parentStream = await this.findStreamWithConsumers(stream)
    parentStream?.consumers.delete(name)
  }

  /**
   * Runs `check`, and attaches the request of the real run to its refusal, so that the error gets
   * the same hint.
   *
   * @param payload has the shape of the body of that request
   */
  private checkAsRequest(
    title: string,
    change: Change,
    payload: object,
    check: () => Promise<void>,
  ) {
    const checking = check().catch((error) => {
      const isSimulated = error instanceof ApiError && !findFailedRequest(error)
      if (!isSimulated) throw error
      throw withRequest(error, {api: this.api, change, payload, dryRunHint: error.hint})
    })
    return withErrorPrefix(`${title} would be refused`, checking)
  }

  private async checkStreamSettings(
    config: StreamConfig,
    before: StreamConfig | undefined,
    fields: Fields,
  ) {
    checkFeaturesOfVersion(this.version, listRequiredFeatures(config, fields, before))
    checkRules(STREAM_RULES, config, this.version)
    const gainsReplicas = exceeds(config.num_replicas, before?.num_replicas || 1)
    const warning = gainsReplicas && (await checkReplicasPossible(this.api, config))
    if (warning) this.api.reporter.warn(`Stream ${config.name}: ${warning}`)
  }

  /** Checks a stream against the other streams and the account, and records it as planned. */
  private async checkAndPlanStream(
    config: StreamConfig,
    before: StreamConfig | undefined,
    size?: RestoredSize,
  ) {
    const oldSubjects = listStoredSubjects(before)
    for (const subject of listStoredSubjects(config).filter((one) => !oldSubjects.includes(one))) {
      const otherStream = (await this.listStreamsStoring(subject)).find(
        (name) => name !== config.name,
      )
      if (!otherStream) continue

      const error = toRefusal(
        ErrorCode.StreamSubjectOverlap,
        'subjects overlap with an existing stream',
      )
      error.message += `: ${subject} is already stored by stream ${otherStream}`
      throw error
    }

    await checkOrigins(
      config,
      async (name) => this.plannedStreams.get(name) ?? this.findStreamOnServer(name),
    )
    const isNew = !before
    this.accountRoom?.take(config, isNew, size)
    this.plannedStreams.set(config.name, config)
    for (const subject of listStoredSubjects(config)) this.plannedBySubject.add(subject, config)
    const consumers = isNew ? new Map() : this.streamsWithConsumers.get(config.name)?.consumers
    if (consumers) this.streamsWithConsumers.set(config.name, {config, consumers})
  }

  /** The streams that store a subject, after the changes so far. */
  private async listStreamsStoring(subject: string): Promise<string[]> {
    const existing = this.checksOwners
      ? await tryDryRunRequest(
          `which stream stores ${subject}`,
          streamNames(this.api, subject),
          this.api.reporter,
        )
      : []
    const planned = [...this.plannedBySubject.overlapping(subject)].filter(
      (config) => this.plannedStreams.get(config.name) === config,
    )
    return [
      ...(existing ?? []).filter(
        (name) => !this.plannedStreams.has(name) && !this.deletedStreams.has(name),
      ),
      ...planned.map(({name}) => name),
    ]
  }

  private async findStreamOnServer(name: string): Promise<StreamConfig | undefined> {
    if (this.deletedStreams.has(name)) return undefined
    const request = ifFound(streamSettings(this.api, name))
    const info = await tryDryRunRequest(`Stream ${name}`, request, this.api.reporter)
    return info?.config
  }

  /** Undefined if the stream cannot be read. */
  private async findStreamWithConsumers(stream: string): Promise<StreamWithConsumers | undefined> {
    const read = async (): Promise<StreamWithConsumers> => {
      const config =
        this.plannedStreams.get(stream) ?? (await streamSettings(this.api, stream)).config
      const {items} = await listReachableConsumers(this.api, stream)
      // Servers do not count the consumers of mirrors and sources for limits or work queues.
      const ordinary = items.filter(({config}) => !config.direct && !config.sourcing)
      return {config, consumers: new Map(ordinary.map(({name, config}) => [name, config]))}
    }

    const parentStream =
      this.streamsWithConsumers.get(stream) ??
      (await tryDryRunRequest(`the consumers of ${stream}`, read(), this.api.reporter))
    if (parentStream) this.streamsWithConsumers.set(stream, parentStream)
    return parentStream
  }

  private checkConsumer(
    name: string,
    config: ConsumerConfig,
    parentStream: StreamWithConsumers,
  ): void {
    const {config: stream, consumers} = parentStream
    const {hasOldConsumerChecks} = this
    // Server 2.9 does not compare an updated consumer with the others.
    const needsUniqueFilters =
      stream.retention === 'workqueue' && !(hasOldConsumerChecks && consumers.has(name))
    const others = needsUniqueFilters ? [...consumers].filter(([other]) => other !== name) : []
    const request = {config, stream, others: others.map(([, other]) => other)}
    checkRules(CONSUMER_RULES, request, this.version)
    if (hasOldConsumerChecks) checkRules(OLD_CONSUMER_RULES, request, this.version)

    const limit = this.accountRoom?.findLimits(stream).max_ack_pending
    if (exceeds(config.max_ack_pending, limit)) {
      const description = `consumer max ack pending exceeds system limit of ${limit}`
      throw toRefusal(ErrorCode.ConsumerMaxPendingAckExcess, description)
    }
  }

  private async checkConsumerLimits(before: StreamConfig, after: StreamConfig): Promise<void> {
    const {consumer_limits: old = {}} = before
    const {consumer_limits: limits = {}} = after
    // Older servers take a missing limit as 0, so any consumer with a value for it violates it.
    const ignoresUnset = serverHas(this.version, 'mayIgnoreUnsetConsumerLimits')
    const fields = LIMITED_FIELDS.filter((field) => !ignoresUnset || Number(limits[field]) > 0)
    if (fields.every((field) => (limits[field] ?? 0) === (old[field] ?? 0))) return

    const parentStream = await this.findStreamWithConsumers(after.name)
    const names = [...(parentStream?.consumers ?? [])]
      .filter(([, config]) => fields.some((field) => (config[field] ?? 0) > (limits[field] ?? 0)))
      .map(([name]) => name)
    if (names.length === 0) return
    throw toRefusal(
      ErrorCode.StreamUpdate,
      `change to limits violates consumers: ${names.join(', ')}`,
    )
  }

  private checkConsumerCount(stream: StreamConfig, count: number): void {
    const limits = {
      stream: stream.max_consumers,
      account: this.accountRoom?.findLimits(stream).max_consumers,
    }
    for (const [owner, limit = 0] of Object.entries(limits)) {
      if (!exceeds(count, limit)) continue

      const hint = `the ${owner} allows ${counted(limit, 'consumer')} (max_consumers)`
      throw toRefusal(ErrorCode.MaximumConsumersLimit, 'maximum consumers limit reached', hint)
    }
  }

  private findImmutableChange(
    kind: 'stream' | 'consumer',
    before: Json,
    after: Json,
    fields: Fields,
  ) {
    // Servers accept a consumer that has its name, but is no longer durable.
    const found = listDifferences(before, after, fields).filter(
      ({field}) => field !== 'durable_name',
    )
    return found.find((one) => isFixed(kind, one, this.version, after))?.field
  }
}

/**
 * Awaits a request of a dry run. If it is not permitted or nothing can answer it, this prints a
 * note and returns undefined. A user may be allowed a change, but not the requests that check it.
 */
export async function tryDryRunRequest<T>(
  what: string,
  request: Promise<T>,
  reporter: Reporter,
): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    const hasNoResponders = error instanceof CliError && error.exitCode === ExitCode.NoResponders
    if (!isDenied(error) && !isOffline(error) && !hasNoResponders) throw error
    reporter.inform(`The dry run has not checked ${what}: ${(error as Error).message}`)
    return undefined
  }
}
