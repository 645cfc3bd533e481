// Commands ask servers for their monitoring data through `Servers`, wherever the data comes from.
// A question names an endpoint and selects servers. Each server then has an answer, or a fault: an
// error, or no response. This file also has the errors and texts for faults and selections.

import {CliError, ExitCode, LOGIN_FLAGS, UsageError} from '#core/base/errors.ts'
import {looksLikeId} from '#core/base/key-text.ts'
import {counted} from '#core/output/human.ts'
import {
  type AnswerFault,
  mayBeTooLarge,
  NO_ANSWER,
  type ServerInfo,
  type ServerResponse,
  UNNAMED,
} from './answer.ts'

/** The monitoring endpoints of servers. */
export const REQUEST_KINDS = {
  ACCOUNTZ: {file: 'accounts'},
  CONNZ: {file: 'connections', list: 'connections', total: 'total'},
  EXPVARZ: {file: 'exp_variables'},
  GATEWAYZ: {file: 'gateways'},
  HEALTHZ: {file: 'health'},
  IPQUEUESZ: {file: 'ipqueues'},
  JSZ: {file: 'jetstream_info', list: 'account_details', total: 'accounts'},
  LEAFZ: {file: 'leafs'},
  PROFILEZ: {file: 'profile'},
  RAFTZ: {file: 'raftz'},
  ROUTEZ: {file: 'routes'},
  STATSZ: {file: 'statistics'},
  /** An account's usage of each server; the account itself may request it. */
  STATZ: {file: 'account_statistics', subject: '$SYS.REQ.ACCOUNT.PING.STATZ'},
  SUBSZ: {file: 'subs', list: 'subscriptions_list', total: 'total'},
  VARZ: {file: 'variables'},
} as const satisfies {[kind: string]: KindFacts}

export type KindFacts = {
  /** The name of the folder that has its responses in an archive. */
  file: string
  /** Only for a request about an account, which has another subject than those about servers. */
  subject?: string
  /** For a paged response: the name of its field that has the entries. */
  list?: string
  /** For a paged response: the name of its field that has the length of the whole list. */
  total?: string
}
export type EndpointKind = keyof typeof REQUEST_KINDS

export const getRequestSubject = (kind: EndpointKind): string =>
  (REQUEST_KINDS[kind] as KindFacts).subject ?? `$SYS.REQ.SERVER.PING.${kind}`

/** Selects the servers that match all of these. */
export type ServerSelection = {
  name?: string
  /** The server's id, which changes with each restart. */
  id?: string
  /** The host name or address that the server listens on. */
  host?: string
  cluster?: string
  /** The JetStream domain. */
  domain?: string
  /** Ignoring case. */
  tags?: string[]
}

export type ServerQuestion = {
  kind: EndpointKind
  /** Options of the endpoint, by their JSON names: `{subscriptions: true, acc: 'APP'}`. */
  options?: object
  select?: ServerSelection
  /** Send the request to this server only. */
  server?: ServerInfo
  /** Stop after responses from this many servers (default: all active servers). */
  expect?: number
  /** Stop after this many milliseconds without a new response. */
  maxSilence?: number
  /** The shortest wait (ms) for an unknown number of servers. */
  minWait?: number
  /** Return only the page that the options select instead of the whole list. */
  onePage?: boolean
}

export type RequestOutcome = {
  /** One for each server that failed or did not respond. `requireAllServers` reports them. */
  faults: AnswerFault[]
  /** The number of servers that run or are expected to, selected or not; 0 if unknown. */
  serverCount: number
  /**
   * Only for monitoring ports: other servers of the system, for which no address answered. They may
   * be healthy or down.
   */
  unchecked?: string[]
}

/**
 * The account whose view a command shows:
 * - `system`: the system account, with the login of a context NAME-sys if necessary
 * - `own`: the account of the user
 * - `either`: like `system`, but if servers answer the question to any user, the command shows the
 *   user's account instead of switching to NAME-sys
 */
export type AskedAs = 'system' | 'own' | 'either'

/** The values of `sourceFlags`. */
export type ServerSource = {archive?: string; monitor?: string[]}

/** The servers of a system: by the system account, by monitoring ports, or in an archive. */
export type Servers = {
  /** Only of an archive. */
  metadata?: {left_out: string[]}
  /**
   * Passes on each response as it arrives. A server sends a long list in several responses.
   *
   * @throws CliError if no server responded: none matches (3), the user has no access to the system
   *   account (4), or a timeout (6)
   */
  ask(question: ServerQuestion, read: (answer: ServerResponse) => void): Promise<RequestOutcome>
}

export async function collectAnswers(
  servers: Servers,
  question: ServerQuestion,
): Promise<RequestOutcome & {answers: ServerResponse[]}> {
  const answers: ServerResponse[] = []
  return {...(await servers.ask(question, (answer) => answers.push(answer))), answers}
}

/**
 * The answer of one server.
 *
 * @throws as `Servers.ask`
 */
export async function askOne(servers: Servers, question: ServerQuestion): Promise<ServerResponse> {
  const {answers} = await collectAnswers(servers, {...question, expect: 1})
  const [answer] = answers
  if (!answer) throw new Error(`${question.kind} ended without an answer or an error`)
  return answer
}

/** `N3: it did not answer; 2 unknown servers did not respond` */
export function describeFaults(faults: AnswerFault[]): string {
  // Servers that have neither a name nor a response are only counted.
  const describable = faults.filter(
    ({server = UNNAMED, problem}) => server !== UNNAMED || problem !== NO_ANSWER,
  )
  const texts = describable.map(
    ({server = UNNAMED, problem, code}) =>
      `${server}: ${problem}${code === undefined ? '' : ` (${code})`}`,
  )
  const anonymousCount = faults.length - describable.length
  if (anonymousCount > 0) texts.push(`${counted(anonymousCount, 'unknown server')} did not respond`)
  return texts.join('; ')
}

/** The warning about `RequestOutcome.unchecked`, if it has any servers. */
export const describeUnchecked = (unchecked: string[] = []): string[] =>
  unchecked.length > 0
    ? [`not checked: ${unchecked.join(', ')}; give --monitor a working address of each server`]
    : []

/** Says how many servers answered, if that is known and some did not respond at all. */
function describeIncompleteResult(
  faults: AnswerFault[],
  answeredCount: number | undefined,
): string {
  const withName = faults.filter(({server}) => server !== undefined)
  const hasNotResponded = ({server, problem}: AnswerFault) =>
    server === undefined || problem === NO_ANSWER
  if (answeredCount === undefined || !faults.some(hasNotResponded)) {
    return `${counted(faults.length, 'server')} not included: ${describeFaults(faults)}`
  }
  const details = withName.length > 0 ? `: ${describeFaults(withName)}` : ''
  return `${answeredCount} of ${answeredCount + faults.length} servers answered${details}`
}

/**
 * Returns a command's result, or fails with exit code 9 if servers are missing from it.
 *
 * @param answeredCount number of servers in the result, if known
 */
export function requireAllServers<T>(result: T, faults: AnswerFault[], answeredCount?: number): T {
  if (faults.length === 0) return result
  throw new CliError(describeIncompleteResult(faults, answeredCount), {
    exitCode: ExitCode.Partial,
    result,
  })
}

/** The error for a request that has only faults. */
export function noUsableAnswer(faults: AnswerFault[]): CliError {
  const areAllTimeouts = faults.every(
    (fault) => mayBeTooLarge(fault) || fault.problem === NO_ANSWER,
  )
  return new CliError(`no server could answer: ${describeFaults(faults)}`, {
    exitCode: areAllTimeouts ? ExitCode.Timeout : ExitCode.Failed,
    hint: faults.some(mayBeTooLarge)
      ? 'connect to that server directly, or ask for fewer details'
      : undefined,
  })
}

export class NoSystemAccountError extends CliError {}

export const noSystemAccount = (): CliError =>
  new NoSystemAccountError('this command needs a system account user', {
    exitCode: ExitCode.Auth,
    hint: `log in as a system account user ${LOGIN_FLAGS}; to create one, see "Add a system account" in \`nats help servers\`. \`nats top\` and \`nats server list\`, \`info\`, \`report\` and \`doctor\` also work with the HTTP monitoring port (--monitor URL)`,
  })

/**
 * @param names all known servers
 * @param unresponsiveCount number of other servers, which did not respond and may match
 */
export function noSuchServer(
  select: ServerSelection,
  names: string[],
  unresponsiveCount = 0,
): CliError {
  const known = names.toSorted().join(', ')
  if (unresponsiveCount > 0) {
    return new CliError(`no server with ${describeSelection(select)} answered`, {
      exitCode: ExitCode.Timeout,
      hint: `${counted(unresponsiveCount, 'server')} did not answer at all; these answered: ${known}`,
    })
  }

  return new CliError(`there is no server with ${describeSelection(select)}`, {
    exitCode: ExitCode.NotFound,
    hint: names.length > 0 ? `the servers are ${known}` : undefined,
  })
}

/**
 * The name of the only server.
 *
 * @throws UsageError that lists the servers if there are several
 */
export async function findOnlyServerName(servers: Servers): Promise<string> {
  const {answers, serverCount} = await collectAnswers(servers, {kind: 'STATSZ'})
  const names = answers.map(({server}) => server.name || server.id).toSorted()
  const [only] = names
  if (only !== undefined && names.length === 1 && serverCount <= 1) return only
  throw new UsageError('no server given, and there are several', `name one of ${names.join(', ')}`)
}

/**
 * Whether a word is the id of a server (`NCZFH2…`, a public NKEY). Each start has a new id, which
 * is also the name of a server without `server_name`.
 */
export const isServerId = (word: string): boolean => looksLikeId('N', word)

/** Selects a server by its name or its id. */
export const byNameOrId = (word: string): ServerSelection =>
  isServerId(word) ? {id: word} : {name: word}

/**
 * The name under which to look for a server after an outage. A server without `server_name` is
 * named after its id, which changes with a restart. Unless the user chose it, it is looked up
 * again.
 *
 * @param namedByUser the server that the user has named, if any
 * @throws as findOnlyServerName
 */
export async function nameAfterOutage(servers: Servers, name: string, namedByUser?: string) {
  return namedByUser === undefined && isServerId(name) ? findOnlyServerName(servers) : name
}

/**
 * Adds a selection to the options of a request. Servers before 2.11 also match a part of a name:
 * check them with `isSelected`.
 */
export function withSelection(
  options: object,
  {name, host, cluster, domain, tags}: ServerSelection,
): object {
  const filter = {
    ...(name ? {server_name: name} : {}),
    ...(host ? {host} : {}),
    ...(cluster ? {cluster} : {}),
    ...(domain ? {domain} : {}),
    ...(tags?.length ? {tags: tags.map((tag) => tag.toLowerCase())} : {}),
  }
  return Object.keys(filter).length > 0 ? {...options, ...filter, exact_match: true} : options
}

/** Whether a server matches. Names match as a whole: `n1` is not `n10`. */
export function isSelected(
  server: ServerInfo,
  {name, id, host, cluster, domain, tags = []}: ServerSelection,
): boolean {
  const own = server.tags.map((tag) => tag.toLowerCase())
  return (
    (!name || server.name === name) &&
    (!id || server.id === id) &&
    (!host || server.host === host) &&
    (!cluster || server.cluster === cluster) &&
    (!domain || server.domain === domain) &&
    tags.every((tag) => own.includes(tag.toLowerCase()))
  )
}

/** `name N1, cluster C1, tag az:1` */
export const describeSelection = ({tags = [], ...select}: ServerSelection): string =>
  [
    ...(['name', 'id', 'host', 'cluster', 'domain'] as const).flatMap((field) =>
      select[field] ? `${field} ${select[field]}` : [],
    ),
    ...tags.map((tag) => `tag ${tag}`),
  ].join(', ')
