import {nearest} from '../../base/flag-words.ts'
import {streamNames} from '../streams.ts'
import {type Failure, inTime} from './failure.ts'
import {findFlag} from './settings.ts'
import {readStreamConfig} from './size.ts'

function didYouMean(name: string, names: string[] = []): string | undefined {
  const near =
    names.find((other) => other.toLowerCase() === name.toLowerCase()) ?? nearest(name, names)
  return near && `did you mean ${near}?`
}

export const suggestStream = async ({api, stream}: Failure): Promise<string | undefined> =>
  didYouMean(stream, await inTime(streamNames(api)))

export async function suggestConsumer({api, stream, consumer}: Failure) {
  const names = await inTime(api.list<string>(`CONSUMER.NAMES.${stream}`, 'consumers'))
  return didYouMean(consumer, names?.items)
}

export type Overlap = {subject: string; owner: string}

/** The first subject of a new configuration that another stream stores. */
export async function findOverlap(failure: Failure): Promise<Overlap | undefined> {
  const {api, stream} = failure
  for (const subject of readStreamConfig(failure)?.subjects ?? [stream]) {
    const owner = (await streamNames(api, subject)).find((other) => other !== stream)
    if (owner) return {subject, owner}
  }
}

/** The subjects of buckets and of dead letters are fixed, so only the other stream can change. */
export function explainOverlap(failure: Failure, overlap?: Overlap): string | undefined {
  const subjects = findFlag(failure, 'subjects')
  if (!subjects) {
    return (
      overlap && `change the subjects of stream ${overlap.owner}, so that none overlaps with it`
    )
  }

  const source = findFlag(failure, 'sources')
  const copy =
    source && overlap ? `; ${source} ${overlap.owner} copies the messages of that stream` : ''
  return `choose other ${subjects}${copy}`
}
