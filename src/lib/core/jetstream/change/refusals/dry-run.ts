import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import type {Json} from '#core/base/json.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {overlap} from '#core/message/subject.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {
  ApiError,
  type FailedRequest,
  findFailedRequest,
  ifFound,
  isOffline,
  type JetStreamApi,
  withErrorPrefix,
  withRequest,
} from '../../api/api.ts'
import {type ConsumerConfig, listReachableConsumers} from '../../api/consumers.ts'
import type {ConsumerOperation, StreamOperation} from '../../api/destructive/operation.ts'
import {ErrorCode} from '../../api/error-codes.ts'
import {checkVersion, jetstreamVersion} from '../../api/requirements.ts'
import {listStoredSubjects, type StreamConfig, streamInfo, streamNames} from '../../api/streams.ts'
import {CONSUMER_FIELDS} from '../../config/consumer-fields.ts'
import {configNeeds, type Fields, listDifferences} from '../../config/fields.ts'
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
type PlannedStream = {config: StreamConfig; consumers: Map<string, ConsumerConfig>}

/**
 * Finds out what servers would refuse, with requests that only read. Real runs leave that to the
 * server. Each accepted change counts for the following ones, so check them one after the other.
 *
 * It covers common mistakes, and is not meant to become a copy of the server: do not add rules.
 *
 * The methods throw the error of the real run: an ApiError, or a CliError for an old server.
 */
export class DryRun {
  /** Whether to ask which existing streams store a new subject. */
  checksOwners = true
  private readonly api: JetStreamApi
  private readonly version: string
  /** Before 2.10. */
  private readonly isOld: boolean
  private readonly room: AccountRoom | undefined
  private readonly planned = new Map<string, StreamConfig>()
  private readonly parents = new Map<string, PlannedStream>()
  private readonly deleted = new Set<string>()

  private constructor(api: JetStreamApi, version: string, room: AccountRoom | undefined) {
    this.api = api
    this.version = version
    this.isOld = !serverHas(version, 'revisedConsumerChecks')
    this.room = room
  }

  static async begin({asOptional: api}: JetStreamApi): Promise<DryRun> {
    const version = await jetstreamVersion(api)
    const room = await tryDryRunRequest(
      'the limits of the account',
      AccountRoom.read(api, version),
      api.reporter,
    )
    return new DryRun(api, version, room)
  }

  /** Checks the creation of a stream that does not exist, an update, or saving a consumer. */
  async check(operation: StreamOperation | ConsumerOperation, fields?: Fields): Promise<void> {
    if (!operation.after) return
    if (operation.kind === 'consumer') return this.saveConsumer(operation.stream, operation.after)
    return operation.action === 'update'
      ? this.updateStream(operation.before, operation.after, fields)
      : this.createStream(operation.after, fields)
  }

  /** For a stream that does not exist. */
  createStream(config: StreamConfig, fields: Fields = STREAM_FIELDS): Promise<void> {
    const change = {action: 'create', stream: config.name} as const
    return this.explain(`Stream ${config.name}`, change, config, async () => {
      await this.checkStream(config, undefined, fields)
      if (config.sealed) {
        throw toRefusal(INVALID_STREAM, 'stream configuration for create can not be sealed')
      }
      await this.place(config, undefined)
    })
  }

  updateStream(
    before: StreamConfig,
    after: StreamConfig,
    fields: Fields = STREAM_FIELDS,
  ): Promise<void> {
    checkFirstSequence(before, after)
    const change = {action: 'update', stream: after.name} as const
    return this.explain(`Stream ${after.name}`, change, after, async () => {
      await this.checkStream(after, before, fields)
      const fixed = this.findFixed('stream', before, after, STREAM_FIELDS)
      if (fixed) throw toRefusal(INVALID_STREAM, `${fixed} cannot be changed`)
      await this.checkConsumerLimits(before, after)
      await this.place(after, before)
    })
  }

  restoreStream(config: StreamConfig, consumers: number, size: RestoredSize): Promise<void> {
    const backup = {config, state: {bytes: size.stored}}
    return this.explain(
      `Stream ${config.name}`,
      {action: 'restore', stream: config.name},
      backup,
      async () => {
        checkRules(STREAM_RULES, config, this.version)
        // A cluster does not count restored consumers.
        if (!this.api.connection.info?.cluster) this.checkConsumerCount(config, consumers)
        // Server 2.9 does not look at the size of the archive.
        await this.place(
          config,
          undefined,
          serverHas(this.version, 'checksRestoreSize') ? size : undefined,
        )
      },
    )
  }

  deleteStream(name: string): void {
    this.deleted.add(name)
    this.room?.release(name)
  }

  /** Creates a consumer, or updates the one that has its name. */
  saveConsumer(stream: string, config: ConsumerConfig): Promise<void> {
    const name = config.name || config.durable_name || '(ephemeral)'
    const change = {action: 'consumer', stream} as const
    return this.explain(`Consumer ${stream} > ${name}`, change, {config}, async () => {
      checkVersion(this.version, configNeeds(config, CONSUMER_FIELDS))
      const parent = await this.findParent(stream)
      if (!parent) return

      const {consumers} = parent
      this.checkConsumer(name, config, parent)
      const before = consumers.get(name)
      const fixed = before && this.findFixed('consumer', before, config, CONSUMER_FIELDS)
      if (fixed) throw toRefusal(ErrorCode.ConsumerCreate, `${fixed} cannot be changed`)
      if (
        this.isOld &&
        before?.opt_start_time &&
        listDifferences(before, config, CONSUMER_FIELDS).length > 0
      ) {
        throw toRefusal(
          ErrorCode.ConsumerCreate,
          'start time can not be updated',
          'server 2.9 refuses any change of such a consumer',
        )
      }
      if (!before) this.checkConsumerCount(parent.config, consumers.size + 1)
      consumers.set(name, config)
    })
  }

  async deleteConsumer(stream: string, name: string): Promise<void> {
    const parent = await this.findParent(stream)
    parent?.consumers.delete(name)
  }

  /** Gives a refusal the request of the real run, so that it gets the same hint. */
  private explain(title: string, change: Change, payload: object, check: () => Promise<void>) {
    const checking = check().catch((error) => {
      const isOwn = error instanceof ApiError && !findFailedRequest(error)
      throw isOwn ? withRequest(error, {api: this.api, change, payload}) : error
    })
    return withErrorPrefix(`${title} would be refused`, checking)
  }

  private async checkStream(
    config: StreamConfig,
    before: StreamConfig | undefined,
    fields: Fields,
  ) {
    checkVersion(this.version, configNeeds(config, fields, before))
    checkRules(STREAM_RULES, config, this.version)
    const isScaled = exceeds(config.num_replicas, before?.num_replicas || 1)
    const guess = isScaled && (await checkReplicasPossible(this.api, config))
    if (guess) this.api.reporter.warn(`Stream ${config.name}: ${guess}`)
  }

  private async place(config: StreamConfig, before: StreamConfig | undefined, size?: RestoredSize) {
    const stored = listStoredSubjects(before)
    for (const subject of listStoredSubjects(config).filter((one) => !stored.includes(one))) {
      const owner = (await this.listOwners(subject)).find((name) => name !== config.name)
      if (!owner) continue

      const error = toRefusal(
        ErrorCode.StreamSubjectOverlap,
        'subjects overlap with an existing stream',
      )
      error.message += `: ${subject} is already stored by stream ${owner}`
      throw error
    }

    await checkOrigins(config, async (name) => this.planned.get(name) ?? this.findStream(name))
    this.room?.take(config, !before, size)
    this.planned.set(config.name, config)
    const consumers = before ? this.parents.get(config.name)?.consumers : new Map()
    if (consumers) this.parents.set(config.name, {config, consumers})
  }

  private async listOwners(subject: string): Promise<string[]> {
    const existing = this.checksOwners
      ? await tryDryRunRequest(
          `which stream stores ${subject}`,
          streamNames(this.api, subject),
          this.api.reporter,
        )
      : []
    const planned = [...this.planned.values()].filter((config) =>
      listStoredSubjects(config).some((one) => overlap(one, subject)),
    )
    return [
      ...(existing ?? []).filter((name) => !this.planned.has(name) && !this.deleted.has(name)),
      ...planned.map(({name}) => name),
    ]
  }

  private async findStream(name: string): Promise<StreamConfig | undefined> {
    if (this.deleted.has(name)) return undefined
    return (
      await tryDryRunRequest(
        `Stream ${name}`,
        ifFound(streamInfo(this.api, name)),
        this.api.reporter,
      )
    )?.config
  }

  /** Undefined if the stream cannot be read. */
  private async findParent(stream: string): Promise<PlannedStream | undefined> {
    const read = async (): Promise<PlannedStream> => {
      const config = this.planned.get(stream) ?? (await streamInfo(this.api, stream)).config
      const {items} = await listReachableConsumers(this.api, stream)
      const own = items.filter(({config}) => !config.direct && !config.sourcing)
      return {config, consumers: new Map(own.map(({name, config}) => [name, config]))}
    }

    const parent =
      this.parents.get(stream) ??
      (await tryDryRunRequest(`the consumers of ${stream}`, read(), this.api.reporter))
    if (parent) this.parents.set(stream, parent)
    return parent
  }

  private checkConsumer(name: string, config: ConsumerConfig, parent: PlannedStream): void {
    const {config: stream, consumers} = parent
    const {isOld} = this
    // Server 2.9 does not compare an updated consumer with the others.
    const isExclusive = stream.retention === 'workqueue' && !(isOld && consumers.has(name))
    const others = isExclusive ? [...consumers].filter(([other]) => other !== name) : []
    const request = {config, stream, others: others.map(([, other]) => other)}
    checkRules(CONSUMER_RULES, request, this.version)
    if (isOld) checkRules(OLD_CONSUMER_RULES, request, this.version)

    const limit = this.room?.findLimits(stream).max_ack_pending
    if (exceeds(config.max_ack_pending, limit)) {
      const description = `consumer max ack pending exceeds system limit of ${limit}`
      throw toRefusal(ErrorCode.ConsumerMaxPendingAckExcess, description)
    }
  }

  private async checkConsumerLimits(before: StreamConfig, after: StreamConfig): Promise<void> {
    const {consumer_limits: old = {}} = before
    const {consumer_limits: limits = {}} = after
    const ignoresUnset = serverHas(this.version, 'mayIgnoreUnsetConsumerLimits')
    const fields = LIMITED_FIELDS.filter((field) => !ignoresUnset || Number(limits[field]) > 0)
    if (fields.every((field) => (limits[field] ?? 0) === (old[field] ?? 0))) return

    const parent = await this.findParent(after.name)
    const names = [...(parent?.consumers ?? [])]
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
      account: this.room?.findLimits(stream).max_consumers,
    }
    for (const [owner, limit = 0] of Object.entries(limits)) {
      if (!exceeds(count, limit)) continue

      const hint = `the ${owner} allows ${counted(limit, 'consumer')} (max_consumers)`
      throw toRefusal(ErrorCode.MaximumConsumersLimit, 'maximum consumers limit reached', hint)
    }
  }

  private findFixed(kind: 'stream' | 'consumer', before: Json, after: Json, fields: Fields) {
    // Servers accept a consumer that has its name, but is no longer durable.
    const found = listDifferences(before, after, fields).filter(
      ({field}) => field !== 'durable_name',
    )
    return found.find((one) => isFixed(kind, one, this.version, after))?.field
  }
}

/** A user or an import of the API may allow a change, but not the requests that check it. */
export async function tryDryRunRequest<T>(
  what: string,
  request: Promise<T>,
  reporter: Reporter,
): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    const isUnanswered = error instanceof CliError && error.exitCode === ExitCode.NoResponders
    if (!isDenied(error) && !isOffline(error) && !isUnanswered) throw error
    reporter.inform(`The dry run has not checked ${what}: ${(error as Error).message}`)
    return undefined
  }
}
