import type {NatsConnection} from '@nats-io/nats-core'
import {CliError, ExitCode, NotFoundError, UsageError} from '#core/base/errors.ts'
import {didYouMean} from '#core/base/flag-words.ts'
import {compareValues} from '#core/base/integers.ts'
import {tryJson} from '#core/base/json.ts'
import {copyObject} from '#core/base/objects.ts'
import {quote, shellLine} from '#core/base/text.ts'
import {
  IncompleteAnswer,
  MIN_SILENCE_MS,
  Requester,
  SILENCE_FACTOR,
} from '#core/message/requester.ts'
import {waitedTime} from '#core/output/human.ts'
import {conform, integers, texts} from '#core/system-api/conform.ts'
import {SERVICE_GROUP} from './service.ts'

type Metadata = {[name: string]: unknown}
const NAMES = texts('name', 'id', 'version')
const INSTANCE: typeof NAMES & {type?: string; metadata: Metadata} = {...NAMES, metadata: {}}
/** Older services do not report their queue group, and use this one. */
const ENDPOINT = {name: '', subject: '', queue_group: SERVICE_GROUP}
const FIGURES = integers('num_requests', 'num_errors', 'processing_time', 'average_processing_time')
type EndpointStats = typeof ENDPOINT &
  typeof FIGURES & {
    last_error: string
    /** Custom statistics of the service. */
    data?: unknown
  }
const ENDPOINT_STATS: EndpointStats = {...ENDPOINT, ...FIGURES, last_error: ''}

/** Responses to each request (ADR-32). Times are in nanoseconds. */
const ANSWERS = {
  PING: INSTANCE,
  INFO: {...INSTANCE, description: '', endpoints: [{...ENDPOINT, metadata: {} as Metadata}]},
  STATS: {...INSTANCE, started: '', endpoints: [ENDPOINT_STATS]},
}
type Answers = typeof ANSWERS
export type Info = Answers['INFO']
export type Stats = Answers['STATS']

/** Selects all instances, those of a service, or one. */
export type Whose = {name?: string; id?: string}

/** Sends requests to service instances (ADR-32). */
export class Services {
  private readonly nc: NatsConnection
  private readonly timeout: number
  private readonly minWait: number

  /**
   * @param timeout for the first response, in milliseconds
   * @param minWait see `findMinWait`
   */
  constructor(nc: NatsConnection, timeout: number, minWait = 0) {
    this.nc = nc
    this.timeout = timeout
    this.minWait = minWait
  }

  /**
   * Passes each response to `read` with its round trip time in milliseconds. The number of
   * instances is unknown: the request ends after a silence, or when `read` returns true.
   *
   * @returns descriptions of invalid responses
   * @throws CliError if there is no such instance (3), or none responds (6)
   */
  async ask<V extends keyof Answers>(
    verb: V,
    {name, id}: Whose,
    read: (answer: Answers[V], rtt: number) => unknown,
  ) {
    const {nc, timeout} = this
    const subject = ['$SRV', verb, name, id].filter((token) => token !== undefined).join('.')
    const options = {
      replies: 0,
      untilEmpty: false,
      timeout,
      gap: MIN_SILENCE_MS,
      silenceFactor: SILENCE_FACTOR,
      minWait: this.minWait,
    }

    const started = performance.now()
    const known = new Set<string>()
    const faults: string[] = []
    try {
      for await (const {message, rtt} of new Requester(nc).request(
        {subject, data: new Uint8Array()},
        options,
      )) {
        const text = Buffer.from(message.data).toString()
        const answer = readAnswer(text, ANSWERS[verb])
        if (!answer) {
          faults.push(`${quote(text)} is not a valid response`)
        } else if (!known.has(answer.id)) {
          known.add(answer.id)
          if (read(answer, rtt) === true || id !== undefined) break
        }
      }
    } catch (error) {
      if (!(error instanceof IncompleteAnswer)) throw error
      throw error.exitCode === ExitCode.NoResponders
        ? notFound({name, id}, this)
        : silent(subject, waitedTime(timeout, started))
    }

    if (known.size === 0) throw new CliError(`no service answered: ${faults.join('; ')}`)
    return faults
  }

  /**
   * Returns all responses, sorted by service, version and ID.
   *
   * @throws as ask
   */
  async all<V extends keyof Answers>(
    verb: V,
    whose: Whose,
  ): Promise<{instances: Answers[V][]; faults: string[]}> {
    const instances: Answers[V][] = []
    const faults = await this.ask(verb, whose, (instance) => void instances.push(instance))
    instances.sort(
      (a, b) =>
        compareValues(a.name, b.name) ||
        compareValues(a.version, b.version) ||
        compareValues(a.id, b.id),
    )
    return {instances, faults}
  }
}

function readAnswer<T extends typeof INSTANCE>(text: string, model: T): T | undefined {
  const answer = conform(tryJson(text), model)
  return answer.name && answer.id ? answer : undefined
}

function notFound({name, id}: Whose, services: Services): CliError {
  if (name === undefined) return new NotFoundError('no service instances found')
  const what =
    id === undefined ? `there is no service ${name}` : `service ${name} has no instance ${id}`
  const command = id === undefined ? 'nats service list' : shellLine`nats service list ${name}`
  return new NotFoundError(
    `no service instances found: ${what}`,
    `\`${command}\` lists them`,
    async () => {
      const {instances} = await services.all('PING', {})
      const ids = instances.filter((one) => one.name === name).map((one) => one.id)
      return (
        didYouMean(
          name,
          instances.map((one) => one.name),
        ) ?? didYouMean(id ?? '', ids)
      )
    },
  )
}

const silent = (subject: string, waited: string): CliError =>
  new CliError(`no service answered on "${subject}" within ${waited}`, {
    exitCode: ExitCode.Timeout,
    hint: 'an instance may be unresponsive, or another client subscribes to all subjects; raise --timeout to wait longer',
  })

/** Returns a command's result, or fails with exit code 9 if there are faults. */
export function failIfIncomplete<T>(result: T, faults: string[]): T {
  if (faults.length === 0) return result
  throw new CliError(`the result is incomplete: ${faults.join('; ')}`, {
    exitCode: ExitCode.Partial,
    result,
  })
}

/** Labels each endpoint with its name, or with its subject if several have the same name. */
export const withLabels = <T extends {name: string; subject: string}>(
  endpoints: T[],
): (T & {label: string})[] =>
  endpoints.map((endpoint) => {
    const isOnly = endpoints.every((other) => other === endpoint || other.name !== endpoint.name)
    return Object.assign(copyObject(endpoint), {label: isOnly ? endpoint.name : endpoint.subject})
  })

/**
 * Finds an endpoint of a service by its name or subject.
 *
 * @param all whether to wait for all instances instead of the first that has it
 * @throws CliError if there is none (3), or if its subject is ambiguous (2); see also Services.ask
 */
export async function findEndpoint(services: Services, name: string, wanted: string, all = false) {
  const isWanted = (endpoint: {name: string; subject: string}) =>
    endpoint.name === wanted || endpoint.subject === wanted
  const offered: Info['endpoints'] = []
  await services.ask('INFO', {name}, ({endpoints}) => {
    offered.push(...endpoints)
    return !all && endpoints.some(isWanted)
  })

  const found = offered.filter(isWanted)
  const [subject, ...others] = new Set(found.map((endpoint) => endpoint.subject))
  if (subject === undefined) {
    const available = [...new Set(offered.map((endpoint) => endpoint.name))].join(', ')
    throw new NotFoundError(
      `service "${name}" has no endpoint "${wanted}" (available: ${available})`,
      didYouMean(
        wanted,
        offered.map((endpoint) => endpoint.name),
      ),
    )
  }

  if (others.length > 0) {
    const subjects = [subject, ...others].join(', ')
    throw new UsageError(
      `service "${name}" has several endpoints named "${wanted}"`,
      `name one by its subject: ${subjects}`,
    )
  }

  if (/(^|\.)[*>](\.|$)/.test(subject)) {
    throw new UsageError(
      `endpoint "${wanted}" listens on the wildcard subject "${subject}"`,
      'send to a specific subject with `nats request`',
    )
  }

  const groups = new Set(found.map((endpoint) => endpoint.queue_group).filter(Boolean))
  const alone = found.filter((endpoint) => !endpoint.queue_group)

  // Members of a queue group share the requests.
  return {subject, instances: found.length, replies: groups.size + alone.length}
}
