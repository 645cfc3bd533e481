import {allInOrder} from '../base/concurrent.ts'
import {CliError, ExitCode} from '../base/errors.ts'
import {nearest} from '../base/flag-words.ts'
import {within} from '../base/timer.ts'
import {counted} from '../output/human.ts'
import {LIMIT_HINTS} from './account-limits.ts'
import {ApiError, findRefusedRequest, isOffline, type JetStreamApi} from './api.ts'
import {accountInfo, listTiers} from './requirements.ts'
import {streamInfo, streamNames} from './streams.ts'

const CONSUMER_NOT_FOUND = 10014
const CONSUMER_OFFLINE = 10119
const CONSUMER_LIMIT = 10026
const STREAM_NOT_FOUND = 10059
const STREAM_OFFLINE = 10118
const SUBJECTS_OVERLAP = 10065

/**
 * Matches the stream and the consumer of a request: `STREAM.INFO.ORDERS`,
 * `CONSUMER.LEADER.STEPDOWN.ORDERS.C1`.
 */
const NAMES =
  /^(?:STREAM|CONSUMER|DIRECT)(?:\.(?:MSG|LEADER|PEER|DURABLE))?\.[A-Z_]+\.([^.]+)(?:\.([^.]+))?/
/** How long the error may be delayed. */
const TIMEOUT_MS = 1000

/**
 * Adds details to an API error: the name that does not exist, with a similar one as a hint, or the
 * stream that already stores the subject. The server's description and error code stay unchanged,
 * because scripts search for them.
 */
export async function explainApiError(error: unknown): Promise<void> {
  if (!(error instanceof ApiError)) return

  const request = findRefusedRequest(error)
  if (!request) return

  const {api, subject, payload} = request
  const [, stream = '', consumer = ''] = NAMES.exec(subject) ?? []
  const suggest = LIMIT_HINTS.get(error.errCode)
  if (suggest && /\.(CREATE|UPDATE)\./.test(subject)) {
    error.hint ??= suggest(await inTime(accountInfo(api)), payload ?? {})
  }

  switch (error.errCode) {
    case STREAM_NOT_FOUND: {
      add(error, stream)
      error.hint ??= didYouMean(stream, await inTime(streamNames(api)))
      break
    }
    case CONSUMER_NOT_FOUND: {
      add(error, `${stream} > ${consumer}`)
      const consumers = api.list<string>(`CONSUMER.NAMES.${stream}`, 'consumers')
      error.hint ??= didYouMean(consumer, (await inTime(consumers))?.items)
      break
    }
    case STREAM_OFFLINE: {
      add(error, stream)
      error.hint = START_SERVERS
      break
    }
    case CONSUMER_OFFLINE: {
      add(error, `${stream} > ${consumer}`)
      error.hint = START_SERVERS
      break
    }
    case CONSUMER_LIMIT: {
      error.hint ??= (await inTime(findConsumerLimit(api, stream))) ?? ANY_CONSUMER_LIMIT
      break
    }
    case SUBJECTS_OVERLAP:
      add(error, await inTime(findSubjectOwner(api, stream, payload)))
  }
}

function add(error: ApiError, detail?: string): void {
  if (detail) error.message += `: ${detail}`
}

const START_SERVERS =
  'none of its servers is up; wait for them or start them. To see which are down: nats server doctor'

/** Until the cluster has noticed that a server has failed, requests for its streams time out. */
export const isUnreachable = (error: unknown): boolean =>
  isOffline(error) || (error instanceof CliError && error.exitCode === ExitCode.Timeout)

/** Returns undefined if the response is late or an error. */
const inTime = <T>(response: Promise<T>): Promise<T | undefined> =>
  within(TIMEOUT_MS, response).catch(() => undefined)

function didYouMean(name: string, names: string[] = []): string | undefined {
  const near =
    names.find((other) => other.toLowerCase() === name.toLowerCase()) ?? nearest(name, names)
  return near && `did you mean ${near}?`
}

const ANY_CONSUMER_LIMIT =
  'the limit is that of the stream or the account; without one, servers since 2.15 allow 1,000 consumers per stream'

/** Names the limit that was reached. The server's default is not in the info of a stream. */
async function findConsumerLimit(api: JetStreamApi, stream: string): Promise<string> {
  const [{config, state}, account] = await allInOrder([streamInfo(api, stream), accountInfo(api)])
  const tier = new Map(listTiers(account)).get(`R${config.num_replicas}`) ?? account
  const accountLimit = tier.limits?.max_consumers ?? 0
  const streamLimit = config.max_consumers ?? 0

  if (accountLimit > 0 && (streamLimit <= 0 || accountLimit < streamLimit)) {
    return `the account allows ${counted(accountLimit, 'consumer')} per stream: see nats account info`
  }
  if (streamLimit > 0) {
    return `stream ${stream} allows ${counted(streamLimit, 'consumer')} (max_consumers)`
  }

  return `stream ${stream} has ${counted(state.consumer_count, 'consumer')} and no limit of its own, so the server's applies (1,000 by default): raise it with nats stream edit ${stream} --max-consumers N, or with default_max_consumers in the server's JetStream limits`
}

/** The first subject of a new configuration that another stream stores. */
async function findSubjectOwner(
  api: JetStreamApi,
  name: string,
  payload: object = {},
): Promise<string | undefined> {
  const {subjects = [name]} = payload as {subjects?: string[]}
  for (const subject of subjects) {
    const owner = (await streamNames(api, subject)).find((other) => other !== name)
    if (owner) return `${subject} is already stored by stream ${owner}`
  }
}
