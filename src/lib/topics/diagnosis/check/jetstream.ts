import {type Integer, integerOrZero} from '#core/base/integers.ts'
import {countFlag, durationFlag, Flags, withDefaultsInHelp} from '#core/flags/flags.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'
import {type Listing, listUnreachable} from '#core/jetstream/api/pages.ts'
import {
  type AccountInfo,
  accountInfo,
  listTiers,
  type Usage,
} from '#core/jetstream/api/requirements.ts'
import {
  type ListedStream,
  listReachableStreams,
  listStreams,
  type StreamInfo,
} from '#core/jetstream/api/streams.ts'
import {
  isJoining,
  isMoveProgressing,
  listFollowers,
  stuckMoveWarning,
} from '#core/jetstream/cluster/cluster-info.ts'
import {bytes, counted, formatNumber, serverClock} from '#core/output/human.ts'
import {NOT_CHECKED} from '#core/output/layout/findings.ts'
import {
  hasUnsettled,
  listDownReplicas,
  REPLICA_SILENCE_MS,
  readSettled,
} from '../thresholds/replicas.ts'
import {
  alertFlags,
  type CheckLimits,
  type CheckVerdict,
  compareWithLimits,
  criticalUnless,
  formatNames,
  isOver,
  mergeVerdicts,
  percentLimit,
  readLimits,
} from '../thresholds/status.ts'
import {defineCheck, prepared} from './run.ts'

const DEFAULT_SPACE_LIMITS = {defaults: {warn: 75, critical: 90}, isLow: false}

export const jetstream = defineCheck({
  suite: 'jetstream',
  flags: withDefaultsInHelp(
    {
      ...alertFlags('mem', percentLimit, 'when this much of the memory is used'),
      ...alertFlags('store', percentLimit, 'when this much of the storage is used'),
      ...alertFlags('streams', percentLimit, 'when this much of the stream limit is used'),
      ...alertFlags(
        'consumers',
        percentLimit,
        'when this much of the consumer limit of a stream is used',
      ),
      replicas: Flags.boolean({
        allowNo: true,
        default: true,
        summary: 'Check the replicas of all streams',
      }),
      'replica-seen-critical': durationFlag({
        summary: 'Critical when a replica was last seen this long ago',
      }),
      'replica-lag-critical': countFlag({summary: 'Critical when a replica is this far behind'}),
    },
    {
      'mem-warn': '75',
      'mem-critical': '90',
      'store-warn': '75',
      'store-critical': '90',
      'replica-seen-critical': '5s',
      'replica-lag-critical': '200',
    },
  ),
  prepare(options) {
    const {
      'replica-seen-critical': silence = REPLICA_SILENCE_MS,
      'replica-lag-critical': lag = 200,
    } = options
    const limits = {
      memory: readLimits(options, 'mem-warn', 'mem-critical', DEFAULT_SPACE_LIMITS),
      storage: readLimits(options, 'store-warn', 'store-critical', DEFAULT_SPACE_LIMITS),
      streams: readLimits(options, 'streams-warn', 'streams-critical'),
      consumers: readLimits(options, 'consumers-warn', 'consumers-critical'),
    }
    const given = {
      memory: options['mem-warn'] || options['mem-critical'],
      storage: options['store-warn'] || options['store-critical'],
      streams: options['streams-warn'] || options['streams-critical'],
      consumers: options['consumers-warn'] || options['consumers-critical'],
    }

    return prepared('JetStream', async (target) => {
      const api = await target.jetstream()
      const info = await accountInfo(api)
      const needsStreams = options.replicas || limits.consumers.warn || limits.consumers.critical

      // The check of replicas reports streams that cannot be reached.
      const list = options.replicas ? listReachableStreams : listStreams
      const listing = needsStreams ? await readSettled(() => list(api), hasUnsettled) : undefined
      return mergeVerdicts([
        checkUsage(info, listing?.items.filter(isOnline), limits, given),
        ...(options.replicas ? [checkReplicas(listing!, {lag, silence})] : []),
      ])
    })
  },
})

/** In percent of the limits of the account. */
type UsageLimits = {
  memory: CheckLimits
  storage: CheckLimits
  streams: CheckLimits
  consumers: CheckLimits
}

/**
 * Compares the JetStream usage of an account with its limits.
 *
 * @param streams all streams, if their consumers are to be checked
 * @param given thresholds that are not defaults, so that the user relies on them
 */
export function checkUsage(
  info: AccountInfo,
  streams: StreamInfo[] | undefined,
  limits: UsageLimits,
  given: {[name in keyof UsageLimits]?: number} = {},
): CheckVerdict {
  const tiers = listTiers(info)
  const usages = tiers.length > 0 ? tiers.map(([, usage]) => usage) : [info]
  const check = (name: keyof UsageLimits, quota: Quota | undefined, show: Show) => {
    const verdict = judgeUsage(name, info[name], quota, limits[name], show)
    const notCheckedStatus = criticalUnless(
      true,
      `${name} ${NOT_CHECKED}: the account has no limit`,
    )
    // Consumers are limited per stream. Without streams, a missing quota does not mean no limit.
    const isUnlimited = !quota && (name !== 'consumers' || streams?.length)
    return given[name] && isUnlimited ? {...verdict, statuses: [notCheckedStatus]} : verdict
  }
  return mergeVerdicts([
    check('memory', fullestTier(usages, 'memory'), bytes),
    check('storage', fullestTier(usages, 'storage'), bytes),
    check('streams', fullestTier(usages, 'streams'), formatNumber),
    check('consumers', fullestStream(info, streams), formatNumber),
  ])
}

type Show = (value: Integer) => string
/** How much of something is in use, and the limit of the account or stream for it. */
type Quota = {value: Integer; limit: Integer}

const percent = ({value, limit}: Quota) => (Number(value) / Number(limit)) * 100

/** The quota that is closest to its limit; undefined if none has a limit. */
const findFullest = (quotas: Quota[]): Quota | undefined =>
  quotas.filter(({limit}) => limit > 0).toSorted((a, b) => percent(b) - percent(a))[0]

const readLimit = ({limits}: Usage, name: keyof NonNullable<Usage['limits']>) =>
  integerOrZero(limits?.[name])

/** The usage of the tier that is closest to its limit. */
const fullestTier = (usages: Usage[], what: 'memory' | 'storage' | 'streams'): Quota | undefined =>
  findFullest(
    usages.map((usage) => ({
      value: integerOrZero(usage[what]),
      limit: readLimit(usage, `max_${what}`),
    })),
  )

/**
 * The stream that is closest to a limit on consumers: its own, or that of its tier or the account.
 */
function fullestStream(info: AccountInfo, streams: StreamInfo[] = []): Quota | undefined {
  const tiers = new Map(listTiers(info))
  return findFullest(
    streams.flatMap(({config, state}) => {
      const usage = tiers.size > 0 ? (tiers.get(`R${config.num_replicas}`) ?? {}) : info
      const limits = [integerOrZero(config.max_consumers), readLimit(usage, 'max_consumers')]
      return limits.map((limit) => ({value: state.consumer_count, limit}))
    }),
  )
}

/** Without a quota, there is no status, and the usage is measured as 0 percent. */
function judgeUsage(
  name: string,
  total: Integer | undefined,
  quota: Quota | undefined,
  limits: CheckLimits,
  show: Show,
): CheckVerdict {
  const value = quota ? Number(percent(quota).toFixed(2)) : 0
  const unit = show === bytes ? {unit: 'B' as const} : {}
  return {
    statuses: quota
      ? compareWithLimits(
          value,
          limits,
          `${name}: ${show(quota.value)} of ${show(quota.limit)} (${value}%)`,
        )
      : [],
    measures: [
      {name, value: integerOrZero(total), ...unit, help: `JetStream ${name} in use`},
      {
        name: `${name}_pct`,
        value,
        unit: '%',
        ...limits,
        help: `JetStream ${name} in use, in percent of the limit`,
      },
    ],
  }
}

/**
 * Checks the leaders and replicas of all streams.
 *
 * @param limits with the silence in milliseconds
 */
export function checkReplicas(
  listing: Listing<ListedStream>,
  limits: {lag: number; silence: number},
): CheckVerdict {
  const offline = listUnreachable(listing).map(([name]) => name)
  const reached = listing.items.filter(isOnline)
  const clustered = reached.filter(({cluster}) => cluster?.name)
  const namesWhere = (isWrong: (stream: StreamInfo) => boolean) =>
    clustered.filter(isWrong).map(({config}) => config.name)
  const behind = namesWhere(({cluster}) =>
    listFollowers(cluster).some(({pending, lag = 0}) => !pending && isOver(lag, limits.lag)),
  )
  // Servers report no lag for a pending replica, which may have no messages yet.
  const incomplete = namesWhere(
    ({cluster}) =>
      limits.lag > 0 &&
      listFollowers(cluster).some((peer) => peer.pending && isJoining(peer, cluster ?? {})),
  )
  const stuck = namesWhere((stream) =>
    Boolean(stuckMoveWarning(stream.cluster, serverClock(stream))),
  )
  const moving = namesWhere((stream) => isMoveProgressing(stream.cluster, serverClock(stream)))

  const leaderless = [...offline, ...namesWhere(({cluster}) => !cluster?.leader)]
  const tooFew = namesWhere(
    ({config, cluster}) => listFollowers(cluster).length + 1 < (config.num_replicas ?? 1),
  )
  const lagged = [...new Set([...behind, ...incomplete])]
  const silent = namesWhere(({cluster}) => listDownReplicas(cluster, limits.silence).length > 0)
  const failing = new Set([...leaderless, ...tooFew, ...lagged, ...silent, ...stuck])
  const all = reached.length + offline.length

  const describe = (isMet: boolean, how: string, names: string[]) =>
    names.length > 0
      ? [criticalUnless(isMet, `${counted(names.length, 'stream')} ${how}: ${formatNames(names)}`)]
      : []

  return {
    statuses: [
      ...describe(false, 'without a leader', leaderless),
      ...describe(false, 'with too few replicas', tooFew),
      ...describe(false, 'with a replica that is behind', lagged),
      ...describe(false, 'with a replica that is silent', silent),
      ...describe(false, 'with a move that is stuck', stuck),
      ...describe(true, 'moving', moving),
    ],
    measures: [
      {name: 'replicas_ok', value: all - failing.size, help: 'Streams with healthy replicas'},
      {name: 'replicas_no_leader', value: leaderless.length, help: 'Streams without a leader'},
      {
        name: 'replicas_missing_replicas',
        value: tooFew.length,
        help: 'Streams with fewer replicas than configured',
      },
      {
        name: 'replicas_lagged',
        value: lagged.length,
        critical: limits.lag,
        help: 'Streams with a replica that lags',
      },
      // The threshold is a time, so it does not apply to this number of streams.
      {
        name: 'replicas_not_seen',
        value: silent.length,
        help: 'Streams with a replica not seen for too long',
      },
      {name: 'replicas_fail', value: failing.size, help: 'Streams with unhealthy replicas'},
    ],
  }
}
