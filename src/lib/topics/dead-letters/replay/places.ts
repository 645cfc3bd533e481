import {groupBy} from '#core/base/group.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {
  type Destination,
  listLocalSources,
  type Routes,
  readRoutes,
} from '#core/jetstream/loss/routes.ts'
import {type LetterOrigin, streamKey} from '../origin.ts'

/**
 * A stream that stores a copy, the message that a replay publishes. `key` is its `streamKey`, and
 * `source` is the key of the stream from which it takes the copy by a mirror or source.
 */
export type CopyPlace = Destination & {api: JetStreamApi; key: string; source?: string}

/** The fields that limit the messages or bytes of a stream. */
export const listSizeLimits = (config: StreamConfig): string[] =>
  (['max_msgs', 'max_msgs_per_subject', 'max_bytes'] as const).filter(
    (field) => Number(config[field]) > 0,
  )

export const discardsOldAtLimit = (config: StreamConfig): boolean =>
  config.discard !== 'new' && listSizeLimits(config).length > 0

/** The streams of our domain, and of those that dead letters come from. */
export class Places {
  private readonly routesByApiPrefix: Map<string, Routes>
  private readonly cache = new Map<string, CopyPlace[]>()

  private constructor(routes: Routes[]) {
    this.routesByApiPrefix = new Map(routes.map((one) => [one.api.prefix, one]))
  }

  static async read(api: JetStreamApi, origins: LetterOrigin[]): Promise<Places> {
    const domains = groupBy(new Set(origins), (origin) => origin.api.prefix)
    const reading = [...domains.values()].map((group) => {
      const names = group
        .flatMap(({config}) => [config, ...listLocalSources(config)])
        .map(({name}) => name)
      return readRoutes(group[0].api, [...new Set(names)])
    })
    if (domains.size > 0 && !domains.has(api.prefix)) reading.push(readRoutes(api))
    return new Places(await Promise.all(reading))
  }

  get domains(): Routes[] {
    return [...this.routesByApiPrefix.values()]
  }

  /** Why streams may be missing. */
  get gaps(): string[] {
    return [...new Set(this.domains.flatMap(({gaps}) => gaps))]
  }

  routes({api}: LetterOrigin): Routes {
    const routes = this.routesByApiPrefix.get(api.prefix)
    if (!routes) throw new Error(`the streams of ${api.prefix} were not read`)
    return routes
  }

  /**
   * The streams that store a subject, beginning with those in the domain of `origin`. The first one
   * acknowledges a published message.
   */
  find(origin: LetterOrigin, subject: string): CopyPlace[] {
    const cacheKey = `${origin.api.prefix} ${subject}`
    let places = this.cache.get(cacheKey)
    if (!places) {
      const domains = new Set([this.routes(origin), ...this.domains])
      places = [...domains].flatMap((routes) =>
        routes.find(subject).map((one) => toPlace(routes.api, one)),
      )
      this.cache.set(cacheKey, places)
    }

    return places
  }
}

function toPlace(api: JetStreamApi, destination: Destination): CopyPlace {
  const {config} = destination.stream
  const source = listLocalSources(config).find(
    ({name}) => name === destination.from?.stream.config.name,
  )

  return {
    ...destination,
    api,
    key: streamKey(api, config.name),
    source: source && streamKey(api, source.name),
  }
}
