// Lists the subjects of a stream, also if the list is too large for a response. There are three
// ways: the server's list if it is known to fit (`requestSubjectsIfSmall`), reading the headers of
// all messages, and the server's list whatever its size (`requestAllSubjects`). The last one is
// safe only if no leaf node is in between. The `listSubjects…` functions differ in when they give
// up.

import type {Integer} from '#core/base/integers.ts'
import {type Reporter, SILENT} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {JetStreamApi} from '../api/api.ts'
import {mayCrossLeaf} from '../api/response-size.ts'
import {toStreamSummary, waitForInfo} from '../api/stream-state.ts'
import type {StreamInfo} from '../api/streams.ts'
import {
  requestAllSubjects,
  requestSubjectsIfSmall,
  type StreamNameOrInfo,
  type Subject,
  sumMessages,
} from '../api/subject-list.ts'
import {openGetter} from './getter.ts'
import type {Start} from './position.ts'

/** The most subjects that are listed to find out what a change would delete. */
export const MAX_SUBJECTS = 100_000
/** The largest stream whose headers are read to count messages. Its server loads the bodies too. */
const MAX_READ = {messages: 1_000_000, bytes: 1024 ** 3}
/** The same for work queues and interest streams, which need a request for each message. */
const MAX_FETCHED = {messages: 100_000, bytes: 64 * 1024 ** 2}

const crossesNoLeaf = (api: JetStreamApi, info: StreamInfo) =>
  !mayCrossLeaf(api, toStreamSummary(info))

/**
 * For warnings and checks, which can do without the list. Returns undefined if it would cost too
 * much, may disconnect a leaf node, or needs a permission to read that the user lacks.
 */
export async function listSubjectsIfCheap(
  api: JetStreamApi,
  stream: StreamInfo,
  filter = '>',
): Promise<Subject[] | undefined> {
  if (filter === '>' && Number(stream.state.num_subjects) > MAX_SUBJECTS) return undefined

  const {info, total, subjects} = await requestSubjectsIfSmall(api, stream, filter)
  if (subjects) return subjects
  if (total > MAX_SUBJECTS) return undefined
  if (isCheapToRead(info)) return countSubjectsInHeaders(api, info, filter)
  return crossesNoLeaf(api, info) ? requestAllSubjects(api, info, filter) : undefined
}

/** The server's list, without reading messages; undefined if it may disconnect a leaf node. */
export async function listSubjectsIfSafe(
  api: JetStreamApi,
  stream: StreamNameOrInfo,
  filter: string,
): Promise<Subject[] | undefined> {
  const info = await toInfo(api, stream)
  if (crossesNoLeaf(api, info)) return requestAllSubjects(api, info, filter)
  return (await requestSubjectsIfSmall(api, info, filter)).subjects
}

/**
 * For commands whose result needs the subjects. As a last resort, it risks a large response.
 *
 * @throws as requestLarge, if there is no other way
 */
export async function listSubjects(
  api: JetStreamApi,
  stream: StreamNameOrInfo,
  filter = '>',
): Promise<Subject[]> {
  const info = await toInfo(api, stream)
  const listed = await listSubjectsIfSafe(api, info, filter)
  if (listed) return listed

  const read = isCheapToRead(info) ? await countSubjectsInHeaders(api, info, filter) : undefined
  return read ?? requestAllSubjects(api, info, filter)
}

const toInfo = async (api: JetStreamApi, stream: StreamNameOrInfo): Promise<StreamInfo> =>
  typeof stream === 'string' ? waitForInfo(api, stream) : stream

/**
 * The number of messages that match a filter. If that cannot be found out, this warns and returns
 * the number of all messages.
 */
export async function countMessages(
  api: JetStreamApi,
  stream: StreamNameOrInfo,
  filter: string,
  reporter: Reporter,
): Promise<Integer> {
  const {
    info,
    total: matchingSubjects,
    subjects,
  } = await requestSubjectsIfSmall(api, stream, filter)
  const {config, state} = info
  if (subjects) return sumMessages(subjects)
  // If all subjects match, so do all messages.
  if (matchingSubjects === state.num_subjects) return state.messages
  // Each subject has exactly one message.
  if (state.messages === state.num_subjects) return matchingSubjects

  const count = await countByReading(api, info, filter)
  if (count !== undefined) return count
  if (crossesNoLeaf(api, info)) return sumMessages(await requestAllSubjects(api, info, filter))

  reporter.warn(
    `the messages on ${filter} were not counted, because ${config.name} has too many subjects: the number is an upper bound`,
  )
  return state.messages
}

async function countByReading(api: JetStreamApi, info: StreamInfo, filter: string) {
  const {name: stream, retention} = info.config
  if (retention === 'limits') {
    const {countPending, ifConsumerAllowed} = await import('./temporary.ts')
    return ifConsumerAllowed(api, (api) =>
      countPending(api, {stream, subjects: [filter]}, {sequence: 1}),
    )
  }

  const subjects = isCheapToRead(info) ? await countSubjectsInHeaders(api, info, filter) : undefined
  return subjects && sumMessages(subjects)
}

function isCheapToRead({config, state}: StreamInfo): boolean {
  const max = config.retention === 'limits' ? MAX_READ : MAX_FETCHED
  return state.messages <= max.messages && state.bytes <= max.bytes
}

/** Counts the messages of each subject from their headers; undefined if that is not permitted. */
export async function countSubjectsInHeaders(
  api: JetStreamApi,
  info: StreamInfo,
  filter: string,
  start: Start = {sequence: 1},
): Promise<Subject[] | undefined> {
  const {name: stream, retention} = info.config
  const state = toStreamSummary(info)
  // Without gets, the reader would use a consumer, which can delete messages of these streams.
  if (retention !== 'limits' && !(await openGetter({api, stream, state}))) return undefined

  const counts = new Map<string, number>()
  const message: Receiver['message'] = ({subject}) => {
    counts.set(subject, (counts.get(subject) ?? 0) + 1)
  }
  const slice = {
    stream,
    state,
    subjects: [filter],
    start,
    end: state.lastSequence,
    headersOnly: true,
  }

  const {readSlice} = await import('./reader.ts')
  const {ifConsumerAllowed} = await import('./temporary.ts')
  return ifConsumerAllowed(api, async (api) => {
    await readSlice(api, slice, {message}, {reporter: SILENT})
    return [...counts].map(([name, messages]) => ({name, messages}))
  })
}
