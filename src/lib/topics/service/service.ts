import type {NatsConnection} from '@nats-io/nats-core'
import {toJson} from '#core/base/json.ts'
import type {HeaderList} from '#core/message/headers.ts'

/** Description of a service instance (ADR-32). */
export type ServiceFacts = {
  name: string
  /** Unique for each instance, and valid as a token of a subject. */
  id: string
  version: string
  description: string
  metadata: {[name: string]: string}
}

/** Default queue group of endpoints: the instances of a service share the requests. */
export const SERVICE_GROUP = 'q'

/** Headers of an error response (ADR-32). */
export const serviceError = (code: number, description: string): HeaderList => [
  ['Nats-Service-Error-Code', String(code)],
  ['Nats-Service-Error', description.replace(/\s+/g, ' ')],
]

/** An endpoint of our own service, with its statistics. */
export class Endpoint {
  readonly name: string
  readonly subject: string
  private readonly readCustomStats: () => object
  private requests = 0
  private errors = 0
  private lastError = ''
  private nanoseconds = 0

  constructor({name, subject}: {name: string; subject: string}, readCustomStats: () => object) {
    this.name = name
    this.subject = subject
    this.readCustomStats = readCustomStats
  }

  /** Counts a reply that took this time. */
  count(milliseconds: number, problem?: string): void {
    this.requests++
    this.nanoseconds += Math.round(milliseconds * 1e6)
    if (problem === undefined) return
    this.errors++
    this.lastError = problem
  }

  get info(): object {
    return {name: this.name, subject: this.subject, queue_group: SERVICE_GROUP}
  }

  get stats(): object {
    return {
      ...this.info,
      num_requests: this.requests,
      num_errors: this.errors,
      last_error: this.lastError,
      processing_time: this.nanoseconds,
      average_processing_time: Math.round(this.nanoseconds / Math.max(1, this.requests)),
      data: this.readCustomStats(),
    }
  }
}

/**
 * Answers `$SRV.PING`, `INFO` and `STATS` for all services, for the service and for this instance.
 * Returns a function that stops this.
 */
export function announce(
  nc: NatsConnection,
  service: ServiceFacts,
  endpoints: Endpoint[],
): () => Promise<void> {
  const {description, ...self} = service
  const started = new Date().toISOString()
  const verbs = {
    PING: () => ({type: 'io.nats.micro.v1.ping_response'}),
    INFO: () => ({
      type: 'io.nats.micro.v1.info_response',
      description,
      endpoints: endpoints.map(({info}) => info),
    }),
    STATS: () => ({
      type: 'io.nats.micro.v1.stats_response',
      started,
      endpoints: endpoints.map(({stats}) => stats),
    }),
  }

  const subscriptions = Object.entries(verbs).flatMap(([verb, describe]) =>
    ['', `.${self.name}`, `.${self.name}.${self.id}`].map((suffix) =>
      nc.subscribe(`$SRV.${verb}${suffix}`, {
        callback: (error, request) =>
          void (!error && request.respond(toJson({...self, ...describe()}))),
      }),
    ),
  )
  return async () => {
    if (!nc.isClosed()) await Promise.all(subscriptions.map((subscription) => subscription.drain()))
  }
}
