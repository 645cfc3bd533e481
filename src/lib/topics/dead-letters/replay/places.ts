import {groupBy} from '#core/base/group.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {
  type Destination,
  listLocalSources,
  type Routes,
  readRoutes,
} from '#core/jetstream/loss/routes.ts'
import {type LetterOrigin, streamKey} from '../origin.ts'

/**
 * A stream that stores a copy. `key` identifies the stream, `source` that from which it takes the
 * copy.
 */
export type CopyPlace = Destination & {api: JetStreamApi; key: string; source?: string}

/** The streams of our domain, and of those that dead letters come from. */
export class Places {
  private readonly byPrefix: Map<string, Routes>
  private readonly cache = new Map<string, CopyPlace[]>()

  private constructor(routes: Routes[]) {
    this.byPrefix = new Map(routes.map((one) => [one.api.prefix, one]))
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
    return [...this.byPrefix.values()]
  }

  /** Why streams may be missing. */
  get gaps(): string[] {
    return [...new Set(this.domains.flatMap(({gaps}) => gaps))]
  }

  routes({api}: LetterOrigin): Routes {
    const routes = this.byPrefix.get(api.prefix)
    if (!routes) throw new Error(`the streams of ${api.prefix} were not read`)
    return routes
  }

  /**
   * The streams that store a subject. The first one acknowledges it, in the domain of `origin` if
   * there is one.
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
