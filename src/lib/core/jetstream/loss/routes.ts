// A published message can be stored by several streams: the one that has its subject, mirrors and
// streams with sources that copy it (copiers), and streams that store it when it is republished.
// Each step can transform the subject. `Routes` follows these steps for one account and domain.
import {covers, overlap} from '#core/message/subject.ts'
import {SubjectIndex} from '#core/message/subject-index.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ifFound} from '../api/api-error.ts'
import {isOnline} from '../api/offline.ts'
import {listUnreachable} from '../api/pages.ts'
import {describeRefusal} from '../api/permissions.ts'
import {
  confirmByLeader,
  isFromLeader,
  type LeaderInfo,
  listReachableStreams,
  type StreamConfig,
  type StreamSource,
  streamInfo,
  type Transform,
} from '../api/streams.ts'
import {applyTransform} from './transform.ts'

/** A stream that stores a published message. */
export type Destination = {
  stream: LeaderInfo
  /**
   * The subject in that stream. It has wildcards if the published one has some, or a transform is
   * random.
   */
  subject: string
  /**
   * The previous stream, from which this one copies the message, or which republishes it. It is
   * absent for the first stream, which is the one that acknowledges a published message.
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
  private readonly byName = new Map<string, LeaderInfo>()
  private readonly bySubject = new SubjectIndex<{stream: LeaderInfo; pattern: string}>()
  private readonly copiersByOrigin = new Map<string, {stream: LeaderInfo; source: StreamSource}[]>()

  constructor(api: JetStreamApi, streams: LeaderInfo[], gaps: string[] = []) {
    this.api = api
    this.gaps = gaps
    for (const stream of streams) {
      this.byName.set(stream.config.name, stream)
      for (const pattern of stream.config.subjects ?? []) {
        this.bySubject.add(pattern, {stream, pattern})
      }

      for (const source of listLocalSources(stream.config)) {
        this.copiersByOrigin.getOrInsert(source.name, []).push({stream, source})
      }
    }
  }

  stream(name: string): LeaderInfo | undefined {
    return this.byName.get(name)
  }

  /**
   * The streams that store messages on a subject, which may have wildcards. Those that acknowledge
   * them come first.
   */
  find(subject: string): Destination[] {
    return this.appendDownstream(this.findBySubject(subject, {isCertain: true, addedBytes: 0}))
  }

  /** `stream`, which has copied a message from a source, and the streams that get it from there. */
  findFrom(stream: LeaderInfo, subject: string): Destination[] {
    return this.appendDownstream(
      applyStreamTransform(stream, subject, {isCertain: true, addedBytes: 0}),
    )
  }

  /** Adds the streams that copy from these, or store what they republish. */
  private appendDownstream(found: Destination[]): Destination[] {
    const followedSteps = new Set<string>()
    // The loop also visits what it appends.
    for (const from of found) {
      for (const next of [...this.findCopiers(from), ...this.findRepublished(from)]) {
        const step = `${from.stream.config.name} ${next.stream.config.name} ${next.subject}`
        if (followedSteps.has(step) || hasComeThrough(from, next.stream)) continue
        followedSteps.add(step)
        found.push(next)
      }
    }
    return found
  }

  private findBySubject(subject: string, route: Route): Destination[] {
    return [...this.bySubject.overlapping(subject)].flatMap(({stream, pattern}) =>
      applyStreamTransform(stream, subject, {
        ...route,
        isCertain: route.isCertain && covers(pattern, subject),
      }),
    )
  }

  private findCopiers(from: Destination): Destination[] {
    const {name} = from.stream.config
    return (this.copiersByOrigin.get(name) ?? []).flatMap(({stream, source}) =>
      listTransforms(source).flatMap((transform) => {
        const subject = applyTransform(transform, from.subject)
        if (subject === undefined) return []

        const {src, dest} = transform
        const headerBytes =
          SOURCE_HEADER_BYTES + Buffer.byteLength([name, src, dest, from.subject].join(''))
        const addedBytes = from.addedBytes + (stream.config.mirror ? 0 : headerBytes)
        return applyStreamTransform(stream, subject, {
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
    const isFirstStream = from.from === undefined
    const isCertain = from.isCertain && isFirstStream && covers(republish.src || '>', from.subject)
    const addedBytes =
      from.addedBytes + REPUBLISH_HEADER_BYTES + Buffer.byteLength(name + from.subject)
    return this.findBySubject(subject, {from, isCertain, addedBytes})
  }
}

/** How a message has come to a stream. */
type Route = Omit<Destination, 'stream' | 'subject'>

/**
 * Applies the transform of the stream itself, which comes after that of a source. If it matches
 * only a part of a subject with wildcards, there are two destinations, and neither is certain.
 */
function applyStreamTransform(stream: LeaderInfo, subject: string, route: Route): Destination[] {
  const transform = stream.config.subject_transform
  const filter = transform?.src || '>'
  if (!transform || !overlap(filter, subject)) return [{...route, stream, subject}]

  const transformed = {...route, stream, subject: applyTransform(transform, subject) ?? subject}
  if (covers(filter, subject)) return [transformed]
  return [transformed, {...route, stream, subject}].map((destination) => ({
    ...destination,
    isCertain: false,
  }))
}

function hasComeThrough(destination: Destination | undefined, stream: LeaderInfo): boolean {
  return (
    destination !== undefined &&
    (destination.stream === stream || hasComeThrough(destination.from, stream))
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
  const streams: LeaderInfo[] = []
  for (const info of listing.items.filter(isOnline)) {
    const {name} = info.config
    // Only a stream that the caller names is worth waiting for.
    if (names.includes(name)) streams.push(await confirmByLeader(api, info))
    else if (isFromLeader(info)) streams.push(info)
    else gaps.push(`stream ${name} has no leader`)
  }
  return new Routes(api, streams, gaps)
}
