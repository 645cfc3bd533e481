// "No responders" can mean that no stream stores a subject, or that its stream has no leader. Only
// in the second case does another attempt help, so publishers look the stream up after a failure.
import {CliError, ExitCode} from '#core/base/errors.ts'
import {covers} from '#core/message/subject.ts'
import {type JetStreamApi, readDomain} from '../api/api.ts'
import {getOwnDomain, resolveSubject, suggestUnreachable, withDomain} from '../api/domains.ts'
import type {StreamConfig} from '../api/streams.ts'

/** The stream that stores a subject, with the milliseconds for which it remembers message ids. */
export type SubjectStream = {duplicateWindow: number; config?: StreamConfig}

/** `missing` names the streams that did not answer. */
type StreamPage = {streams?: {config?: StreamConfig}[] | null; missing?: string[] | null}

/** Short, because callers ask again: another server may lead the cluster by then. */
const MAX_WAIT_MS = 1000

/**
 * Finds the stream that stores a subject, after a message was not acknowledged.
 *
 * @param options.probablyExists if false, a search that is refused or has no responders counts as
 *   "no stream". If true, the result of every failed search is unknown.
 * @returns an error if there is no such stream; undefined if that is unknown
 */
export async function findStreamBySubject(
  commandApi: JetStreamApi,
  published: string,
  {probablyExists}: {probablyExists: boolean},
) {
  // The subject of a key can begin with the API prefix of another domain, which is then asked.
  const {api, subject} = resolveSubject(commandApi, published)
  try {
    const {streams, missing} = await api.asOptional.request<StreamPage>(
      'STREAM.LIST',
      {subject},
      Math.min(api.timeout, MAX_WAIT_MS),
    )

    const config = streams?.[0]?.config
    if (!config && missing?.length) return undefined
    return config
      ? {duplicateWindow: Number(config.duplicate_window ?? 0) / 1e6, config}
      : createNoStreamError(api, subject)
  } catch (error) {
    const {exitCode} = error as CliError
    const isRefusedOrAbsent = exitCode === ExitCode.Auth || exitCode === ExitCode.NoResponders
    // A server that has just restarted may not reach the others yet.
    if (probablyExists || !isRefusedOrAbsent) return undefined

    const domain = subject === published ? undefined : readDomain(api.prefix)
    if (domain) {
      return createNoResponseError(`nothing answers on "${published}"`, suggestUnreachable(domain))
    }
    return exitCode === ExitCode.Auth ? createNoStreamError(api, subject) : (error as CliError)
  }
}

const createNoResponseError = (reason: string, hint: string): CliError =>
  new CliError(`no response from stream: ${reason}`, {exitCode: ExitCode.NoResponders, hint})

function createNoStreamError(api: JetStreamApi, subject: string): CliError {
  const remedy =
    'check the subject with `nats stream ls` and `nats stream info STREAM`, or create a stream with `nats stream add`'
  // Messages also reach the streams of other domains, but only while those are connected.
  const localDomain = api.isForeign ? undefined : getOwnDomain(api)
  return createNoResponseError(
    withDomain(`no stream stores "${subject}"`, api.prefix),
    localDomain
      ? `if its stream is outside the domain ${localDomain}, check the leaf node connection; otherwise ${remedy}`
      : remedy,
  )
}

export type StreamLookup = {
  /** The result of the last search, if there was one. An error means that there is no stream. */
  get(subject: string): SubjectStream | CliError | undefined
  /** Whether a stream is known to exist for every subject. */
  isCertain: boolean
  /** Like `findStreamBySubject`, but sends no request if the result is known. */
  find(subject: string, probablyExists: boolean): Promise<SubjectStream | CliError | undefined>
  /** Forgets the streams that were found, which may be gone. "No stream" stays remembered. */
  forgetStreams(): void
}

/**
 * Remembers which stream stores which subject.
 *
 * @param onlyStream the stream of all subjects, if that is known
 */
export function createStreamLookup(api: JetStreamApi, onlyStream?: SubjectStream): StreamLookup {
  const bySubject = new Map<string, SubjectStream | CliError | undefined>()
  let foundStreams: SubjectStream[] = []
  const get = (subject: string) => onlyStream ?? bySubject.get(subject)

  /** A search for each of many subjects would take a round trip each. */
  const findAmongFound = (subject: string) =>
    foundStreams.find(({config}) => config?.subjects?.some((pattern) => covers(pattern, subject)))

  const search = async (subject: string, probablyExists: boolean) => {
    const stream = await findStreamBySubject(api, subject, {probablyExists})
    if (stream && !(stream instanceof CliError)) foundStreams.push(stream)
    return stream
  }

  return {
    get,
    isCertain: onlyStream !== undefined,
    async find(subject, probablyExists) {
      const stream =
        get(subject) ?? findAmongFound(subject) ?? (await search(subject, probablyExists))
      bySubject.set(subject, stream)
      return stream
    },
    forgetStreams() {
      foundStreams = []
      for (const [subject, stream] of bySubject) {
        if (!(stream instanceof CliError)) bySubject.delete(subject)
      }
    },
  }
}
