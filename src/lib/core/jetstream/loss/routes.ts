import {covers, overlap} from '#core/message/subject.ts'
import {SubjectIndex} from '#core/message/subject-index.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ifFound} from '../api/api-error.ts'
import {isOnline} from '../api/offline.ts'
import {listUnreachable} from '../api/pages.ts'
import {describeRefusal} from '../api/permissions.ts'
import {
  listReachableStreams,
  type StreamConfig,
  type StreamInfo,
  type StreamSource,
  streamInfo,
  type Transform,
} from '../api/streams.ts'
import {applyTransform} from './transform.ts'

/** A stream that stores a published message. */
export type Destination = {
  stream: StreamInfo
  /**
   * The subject in that stream. It has wildcards if the published one has some, or a transform is
   * random.
   */
  subject: string
  /**
   * Where the stream gets the message, by a mirror, source or republishing. Absent if it
   * acknowledges the message.
   */
  from?: Destination
  /** False if the stream may store only some of the messages, or none. */
  isCertain: boolean
  /** Bytes of headers that servers add on the way, at most. */
  addedBytes: number
}

/**
 * The size of Nats-Stream-Source, and of the headers of a republished message, without names and
 * subjects.
 */
export const SOURCE_HEADER_BYTES = 80
const REPUBLISH_HEADER_BYTES = 170

/** The mirror and sources of a stream that are in its own account and domain. */
export function listLocalSources({mirror, sources}: StreamConfig): StreamSource[] {
  return [...(mirror ? [mirror] : []), ...(sources ?? [])].filter(({external}) => !external?.api)
}

/** The transforms of a mirror or source. A filter is a transform without a destination. */
export function listTransforms({subject_transforms, filter_subject}: StreamSource): Transform[] {
  return subject_transforms?.length ? subject_transforms : [{src: filter_subject}]
}

/** Knows which streams of an account and domain store a subject, and which copy it from there. */
export class Routes {
  readonly api: JetStreamApi
  /**
   * Why streams may be missing: `stream ORDERS cannot be reached: …`. Empty if all streams are
   * known.
   */
  readonly gaps: string[]
  private readonly byName = new Map<string, StreamInfo>()
  private readonly bySubject = new SubjectIndex<{stream: StreamInfo; pattern: string}>()
  private readonly copiers = new Map<string, {stream: StreamInfo; source: StreamSource}[]>()

  constructor(api: JetStreamApi, streams: StreamInfo[], gaps: string[] = []) {
    this.api = api
    this.gaps = gaps
    for (const stream of streams) {
      this.byName.set(stream.config.name, stream)
      for (const pattern of stream.config.subjects ?? []) {
        this.bySubject.add(pattern, {stream, pattern})
      }

      for (const source of listLocalSources(stream.config)) {
        const copiers = this.copiers.get(source.name) ?? []
        copiers.push({stream, source})
        this.copiers.set(source.name, copiers)
      }
    }
  }

  stream(name: string): StreamInfo | undefined {
    return this.byName.get(name)
  }

  /**
   * The streams that store messages on a subject, which may have wildcards. Those that acknowledge
   * them come first.
   */
  find(subject: string): Destination[] {
    return this.follow(this.findListeners(subject, {isCertain: true, addedBytes: 0}))
  }

  /**
   * A stream that gets a message from one of its sources, and the streams that get it from there.
   */
  findFrom(stream: StreamInfo, subject: string): Destination[] {
    return this.follow(enter(stream, subject, {isCertain: true, addedBytes: 0}))
  }

  /** Adds the streams that copy from these, or store what they republish. */
  private follow(found: Destination[]): Destination[] {
    const taken = new Set<string>()
    // The list grows while it is read.
    for (const from of found) {
      for (const next of [...this.findCopiers(from), ...this.findRepublished(from)]) {
        const step = `${from.stream.config.name} ${next.stream.config.name} ${next.subject}`
        if (taken.has(step) || hasPassed(from, next.stream)) continue
        taken.add(step)
        found.push(next)
      }
    }
    return found
  }

  private findListeners(subject: string, way: Way): Destination[] {
    return [...this.bySubject.overlapping(subject)].flatMap(({stream, pattern}) =>
      enter(stream, subject, {...way, isCertain: way.isCertain && covers(pattern, subject)}),
    )
  }

  private findCopiers(from: Destination): Destination[] {
    const {name} = from.stream.config
    return (this.copiers.get(name) ?? []).flatMap(({stream, source}) =>
      listTransforms(source).flatMap((transform) => {
        const subject = applyTransform(transform, from.subject)
        if (subject === undefined) return []

        const {src, dest} = transform
        const header =
          SOURCE_HEADER_BYTES + Buffer.byteLength([name, src, dest, from.subject].join(''))
        const addedBytes = from.addedBytes + (stream.config.mirror ? 0 : header)
        return enter(stream, subject, {
          from,
          addedBytes,
          isCertain: from.isCertain && covers(src || '>', from.subject),
        })
      }),
    )
  }

  private findRepublished(from: Destination): Destination[] {
    const {name, republish} = from.stream.config
    const subject = republish ? applyTransform(republish, from.subject) : undefined
    if (!republish || subject === undefined) return []

    // It depends on the version of the server whether a stream republishes what it has copied from
    // another one.
    const isCertain = from.isCertain && !from.from && covers(republish.src || '>', from.subject)
    const addedBytes =
      from.addedBytes + REPUBLISH_HEADER_BYTES + Buffer.byteLength(name + from.subject)
    return this.findListeners(subject, {from, isCertain, addedBytes})
  }
}

type Way = Omit<Destination, 'stream' | 'subject'>

/** Applies the transform of the stream itself, which follows that of a source. */
function enter(stream: StreamInfo, subject: string, way: Way): Destination[] {
  const transform = stream.config.subject_transform
  const source = transform?.src || '>'
  if (!transform || !overlap(source, subject)) return [{...way, stream, subject}]

  const transformed = {...way, stream, subject: applyTransform(transform, subject) ?? subject}
  if (covers(source, subject)) return [transformed]
  return [transformed, {...way, stream, subject}].map((destination) => ({
    ...destination,
    isCertain: false,
  }))
}

function hasPassed(destination: Destination | undefined, stream: StreamInfo): boolean {
  return (
    destination !== undefined &&
    (destination.stream === stream || hasPassed(destination.from, stream))
  )
}

/**
 * Reads the streams of an account as they are now. Streams of other accounts and domains are not
 * seen.
 *
 * @param names the streams to use if the user may not list streams
 */
export async function readRoutes(api: JetStreamApi, names: string[] = []): Promise<Routes> {
  const listing = await api.ifPermitted((api) => listReachableStreams(api))
  if (!listing) {
    const named = await Promise.all(names.map((name) => ifFound(streamInfo(api, name))))
    const streams = named.filter((stream) => stream !== undefined)
    return new Routes(api, streams, [describeRefusal(api, 'list streams')])
  }

  const gaps = listUnreachable(listing).map(([name, reason]) => `stream ${name} ${reason}`)
  return new Routes(api, listing.items.filter(isOnline), gaps)
}
