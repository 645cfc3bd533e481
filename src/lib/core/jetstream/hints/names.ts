import {didYouMean} from '#core/base/flag-words.ts'
import {shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '../api/api.ts'
import {getOwnDomain} from '../api/domains.ts'
import {type StreamInfo, streamNames} from '../api/streams.ts'
import {requestSubjectsIfSmall} from '../api/subject-list.ts'
import {describeOtherKind, findBucketKind} from '../bucket/kind.ts'
import {inTime, type RequestFailure} from './failure.ts'
import {findFlag, suggestValue} from './settings.ts'
import {readStreamConfig} from './size.ts'

/** The hint for a stream that was not found; undefined if it exists after all. */
export async function suggestStream({api, stream, consumer}: RequestFailure) {
  const names = await inTime(streamNames(api))
  if (!names || names.includes(stream)) return undefined
  // The user has swapped the arguments STREAM and CONSUMER.
  if (names.includes(consumer)) return `the stream comes first: ${consumer} ${stream}`

  const localDomain = api.isForeign ? undefined : getOwnDomain(api)
  const others = localDomain ? ` of the domain ${localDomain}; --js-domain selects another one` : ''
  // The name can be that of a bucket, or misspelled.
  return (
    describeOtherKind(stream, names) ??
    didYouMean(stream, names) ??
    `\`nats stream ls\` lists the streams${others}`
  )
}

export async function suggestConsumer({api, stream, consumer}: RequestFailure) {
  const names = await inTime(api.list<string>(`CONSUMER.NAMES.${stream}`, 'consumers'))
  return (
    names &&
    (didYouMean(consumer, names.items) ??
      `\`${shellLine`nats consumer ls ${stream}`}\` lists the consumers`)
  )
}

/** In larger buckets, a list of the names would cost too much for a hint. */
const MAX_SUBJECTS = 2000

/** The subjects of the keys or objects in a bucket, also of deleted ones; none if it is large. */
export async function listFewSubjects(
  api: JetStreamApi,
  info: StreamInfo,
  filter: string,
): Promise<string[]> {
  const count = info.state.num_subjects
  if (!count || count > MAX_SUBJECTS) return []
  const {subjects = []} = await requestSubjectsIfSmall(api, info, filter)
  return subjects.map(({name}) => name)
}

export type Overlap = {subject: string; owner: string}

/** The first subject of a new configuration that another stream stores. */
export async function findOverlap(failure: RequestFailure): Promise<Overlap | undefined> {
  const {api, stream} = failure
  // By default, a stream stores its name as its only subject.
  for (const subject of readStreamConfig(failure)?.subjects ?? [stream]) {
    const owner = (await streamNames(api, subject)).find((other) => other !== stream)
    if (owner) return {subject, owner}
  }
}

/** The hint for subjects that another stream stores, with or without knowing that stream. */
export function explainOverlap(failure: RequestFailure, overlap?: Overlap): string | undefined {
  const subjectsFlag = findFlag(failure, 'subjects')
  if (!subjectsFlag) {
    // `apply` and restores can take other subjects from a file. Those of buckets and of dead
    // letters are fixed, so only the other stream can change.
    const isBucket = findBucketKind(failure.stream)
    const changeInFile = isBucket ? undefined : suggestValue(failure, 'subjects', 'unused ones')
    if (changeInFile) return changeInFile
    if (!overlap) return undefined
    return `change the subjects of stream ${overlap.owner}, so that none overlaps with it`
  }

  const sourceFlag = findFlag(failure, 'sources')
  const copy =
    sourceFlag && overlap
      ? `; ${sourceFlag} ${overlap.owner} copies the messages of that stream`
      : ''
  return `choose other ${subjectsFlag}${copy}`
}
