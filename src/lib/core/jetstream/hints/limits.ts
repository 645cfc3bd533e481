import {allInOrder} from '#core/base/concurrent.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {shellLine} from '#core/base/text.ts'
import {bytes, counted} from '#core/output/human.ts'
import {findTierOrAccount, SEE_LIMITS} from '../api/account-limits.ts'
import {accountInfo, jetstreamVersion, listTiers} from '../api/requirements.ts'
import {infoFromAnyReplica, type StreamConfig, streamSettings} from '../api/streams.ts'
import {findBucketKind} from '../bucket/kind.ts'
import {isFixed} from '../config/fixed.ts'
import {either, inTime, type RequestFailure} from './failure.ts'
import {type Field, suggestValue} from './settings.ts'
import {readStreamConfig} from './size.ts'

/** For errors that end with the limit: "… exceeds system limit of 100". */
export const suggestLimit =
  (field: Field) =>
  (failure: RequestFailure): string | undefined => {
    const limit = /limit of ([^\s)]+)/.exec(failure.description)?.[1]
    return limit && failure.action === 'consumer' ? suggestValue(failure, field, limit) : undefined
  }

/** Explains error 10120: the account has tiers, but none for this number of replicas. */
export async function explainTier(failure: RequestFailure): Promise<string> {
  const account = await ifSuccessful(accountInfo(failure.api))
  const counts = listTiers(account ?? {}).map(([name]) => name.slice(1))
  if (counts.length === 0) return SEE_LIMITS

  const remedy = either(suggestValue(failure, 'num_replicas', counts[0]!), 'add a tier to it')
  return `the account has limits only for a replica count of ${counts.join(' or ')}: ${remedy}`
}

/** The limits at which a stream refuses messages, by the description of the server. */
const FULL: Record<string, [keyof StreamConfig, flag: string]> = {
  'maximum bytes exceeded': ['max_bytes', '--max-bytes'],
  'maximum messages exceeded': ['max_msgs', '--max-msgs'],
  'maximum messages per subject exceeded': ['max_msgs_per_subject', '--max-msgs-per-subject'],
}

/** Explains error 10077 of a bucket, or of a stream that discards new messages. */
export async function explainFull({api, stream, description}: RequestFailure) {
  const [field, flag] = FULL[description] ?? []
  if (!field) return undefined

  const isSize = field === 'max_bytes'
  const kind = isSize ? findBucketKind(stream) : undefined
  const name = stream.slice(kind?.prefix.length)
  const what = `${kind ? 'bucket' : 'stream'} ${name}`
  const flagName = kind ? 'max-bucket-size' : flag!.slice('--'.length)
  const edit = (value: string | number) =>
    shellLine`nats ${kind?.topic ?? 'stream'} edit ${name} --${flagName} ${value}`
  const limit = Number((await inTime(streamSettings(api, stream)))?.config[field])
  if (!(limit > 0)) return `${what} is full: raise its limit with ${edit('LIMIT')}`

  // The size of what was refused is unknown here.
  if (isSize) {
    return `${what} is limited to ${bytes(limit)}: make room for the new data and its overhead with ${edit('SIZE')}`
  }
  return `${what} is limited to ${counted(limit, 'message')} (${field}): raise that with ${edit(2 * limit)}`
}

const ANY_CONSUMER_LIMIT =
  'the limit is set by the stream or the account; without one, servers since 2.15 allow 1,000 consumers per stream'

/** Explains error 10026: a stream has too many consumers, or its configuration allows too many. */
export async function explainConsumerLimit(failure: RequestFailure): Promise<string> {
  const config = readStreamConfig(failure)
  if (!config) return (await ifSuccessful(findConsumerLimit(failure))) ?? ANY_CONSUMER_LIMIT

  const account = await ifSuccessful(accountInfo(failure.api))
  const limit = Number((account && findTierOrAccount(account, config).limits?.max_consumers) ?? 0)
  if (limit <= 0) return SEE_LIMITS

  const lower =
    Number(config.max_consumers) > limit && suggestValue(failure, 'max_consumers', limit)
  return `the account allows ${counted(limit, 'consumer')} per stream: ${either(lower, 'raise its limit')}`
}

/** Names the limit that was reached. The server's default is not in the info of a stream. */
async function findConsumerLimit({api, stream}: RequestFailure): Promise<string> {
  const [{config, state}, account, version] = await allInOrder([
    infoFromAnyReplica(api, stream),
    accountInfo(api),
    jetstreamVersion(api),
  ])
  const accountLimit = Number(findTierOrAccount(account, config).limits?.max_consumers ?? 0)
  const streamLimit = Number(config.max_consumers ?? 0)
  const remove = `delete one that \`${shellLine`nats consumer ls ${stream}`}\` shows`

  if (accountLimit > 0 && (streamLimit <= 0 || accountLimit <= streamLimit)) {
    return `the account allows ${counted(accountLimit, 'consumer')} per stream: ${remove}, or raise its limit`
  }

  const doubled = 2 * Math.max(streamLimit, state.consumer_count)
  const higher = accountLimit > 0 ? Math.min(doubled, accountLimit) : doubled
  const raise = `raise it with ${shellLine`nats stream edit ${stream} --max-consumers ${higher}`}`
  if (streamLimit <= 0) {
    return `stream ${stream} has ${counted(state.consumer_count, 'consumer')} and no limit of its own, so the server's applies (1,000 by default): ${raise}, or with default_max_consumers in the server's JetStream limits`
  }

  const change = {field: 'max_consumers', old: streamLimit, new: higher}
  const remedy = isFixed('stream', change, version, config)
    ? `this server cannot change that, so ${remove}`
    : raise
  return `stream ${stream} allows ${counted(streamLimit, 'consumer')} (max_consumers): ${remedy}`
}
