import {createLimiter, mapConcurrently} from '#core/base/concurrent.ts'
import {groupBy} from '#core/base/group.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {
  consumerInfo,
  type ListedConsumer,
  listReachableConsumers,
} from '#core/jetstream/api/consumers.ts'
import {listUnreachable} from '#core/jetstream/api/pages.ts'
import {SubjectIndex} from '#core/message/subject-index.ts'
import {listLetters, originKey, type ReplayCopy} from './copies.ts'
import type {CopyPlace} from './places.ts'

/** The consumers of the streams that will store the copies that a replay publishes. */
export class Consumers {
  /** Why consumers may be missing, by the key of their stream. */
  readonly gaps = new Map<string, string>()
  private readonly byStream = new Map<string, SubjectIndex<ListedConsumer>>()
  private readonly limit = createLimiter(CONCURRENCY.requests)

  static async read(copies: ReplayCopy[]): Promise<Consumers> {
    const consumers = new Consumers()
    const places = new Map(copies.flatMap((copy) => copy.places).map((place) => [place.key, place]))
    const lettersByStream = groupBy(copies.flatMap(listLetters), ({stream}) => stream)
    await mapConcurrently([...places.values()], CONCURRENCY.tasks, (place) => {
      const letters = lettersByStream.get(place.stream.config.name) ?? []
      return consumers.readStream(place, new Set(letters.map(({consumer}) => consumer)))
    })
    return consumers
  }

  /** @param names the consumers to ask for if the user may not list them */
  private async readStream({api, key, stream}: CopyPlace, names: Set<string>): Promise<void> {
    if (stream.state.consumer_count === 0) return
    const {name} = stream.config
    const listing = await api.ifPermitted((api) => listReachableConsumers(api, name))
    const [unreachable] = listing ? listUnreachable(listing) : []
    if (!listing) this.gaps.set(key, `not permitted to list the consumers of ${name}`)
    if (unreachable) this.gaps.set(key, `consumer ${name} > ${unreachable.join(' ')}`)

    const readOne = (consumer: string) =>
      this.limit(() => api.ifPermitted((api) => ifFound(consumerInfo(api, name, consumer))))
    const index = new SubjectIndex<ListedConsumer>()
    for (const consumer of listing?.items ?? (await Promise.all([...names].map(readOne)))) {
      if (!consumer) continue
      const {filter_subject: one, filter_subjects: several} = consumer.config
      for (const filter of several?.length ? several : [one || '>']) index.add(filter, consumer)
    }
    this.byStream.set(key, index)
  }

  /** The consumers that get a copy, including those with which servers copy it to other streams. */
  findAll({key, subject}: CopyPlace): ListedConsumer[] {
    return [...new Set(this.byStream.get(key)?.overlapping(subject))]
  }

  /** Like `findAll`, but without the servers' own consumers for mirrors and sources. */
  find(place: CopyPlace): ListedConsumer[] {
    return this.findAll(place).filter(({config}) => !config.sourcing && !config.direct)
  }
}

/** A consumer that receives copies of messages that it has not given up on. */
export type OtherConsumer = {stream: string; consumer: string; messages: number}

export function listOtherConsumers(copies: ReplayCopy[], consumers: Consumers): OtherConsumer[] {
  const others = new Map<string, OtherConsumer>()
  for (const {places, originals} of copies) {
    const gaveUpKeys = originals.flatMap((one) =>
      one.letters.map(({consumer}) => `${originKey(one)} ${consumer}`),
    )
    for (const place of places) {
      for (const {name} of consumers.find(place)) {
        const key = `${place.key} ${name}`
        if (gaveUpKeys.includes(key)) continue

        const other = others.getOrInsert(key, {
          stream: place.stream.config.name,
          consumer: name,
          messages: 0,
        })
        other.messages++
      }
    }
  }
  return [...others.values()]
}
