// `context explain` probes each server: it connects, and records each step with its time.
// The steps are the stages of the transport, the login, and a request to JetStream.
import type {Msg, NatsConnection} from '@nats-io/nats-core'
import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {parsePlainJson} from '#core/base/json.ts'
import {bytes} from '#core/output/human.ts'
import {type Reporter, SILENT} from '#core/output/reporter.ts'
import {type ConnectStage, formatUrl, type Server, type StageResult} from '#core/wire/server.ts'
import {closeConnection} from './connect.ts'
import {explainAttempt, type FailedAttempt} from './explain-attempt.ts'
import {type ConnectionFailure, connectionError} from './final-error.ts'
import {type Prepared, prepare} from './prepare.ts'
import {Session, type SessionOptions} from './session.ts'
import type {Settings} from './settings/settings.ts'

export type ProbeStep = {
  step: ConnectStage | 'jetstream'
  /** `none`: JetStream is not available, and not required. */
  status: 'ok' | 'none' | 'failed'
  /** Nanoseconds. */
  duration: number
  detail: {[name: string]: string | string[] | number}
}

/** The steps of connecting to a server. Only the last one can fail. */
export type Probe = {server: string; ok: boolean; steps: ProbeStep[]; failure?: ConnectionFailure}

export async function probe(settings: Settings, reporter: Reporter): Promise<Probe[]> {
  const prepared = await prepare(settings, reporter)
  const probes: Probe[] = []
  for (const server of settings.server.value) probes.push(await probeServer(prepared, server))
  return probes
}

/** The error if at least one probe has failed. Its exit code is 9 unless all have. */
export function probeError(probes: Probe[]): CliError {
  const failures = probes.flatMap(({failure}) => failure ?? [])
  const haveAllFailed = failures.length === probes.length
  // Only a probe that has logged in gets to the step `jetstream`, whether or not that fails.
  const haveAllLoggedIn = probes.every(({steps}) => steps.at(-1)?.step === 'jetstream')
  if (haveAllFailed && !haveAllLoggedIn) return connectionError(failures)

  const {server, problem, hint, exitCode} = failures[0]!
  const where = haveAllFailed ? server : `${failures.length} of ${probes.length} servers: ${server}`
  const what = haveAllLoggedIn ? 'logged in, but cannot check JetStream on' : 'cannot connect to'
  return new CliError(`${what} ${where}: ${problem}`, {
    exitCode: haveAllFailed ? exitCode : ExitCode.Partial,
    hint,
  })
}

async function probeServer(prepared: Prepared, server: Server): Promise<Probe> {
  const steps: ProbeStep[] = []
  let stepStartedAt = performance.now()
  // Each step begins when the one before it is finished.
  const finishStep = (
    step: ProbeStep['step'],
    status: ProbeStep['status'],
    detail: ProbeStep['detail'] = {},
  ) => {
    const now = performance.now()
    steps.push({step, status, duration: Math.round((now - stepStartedAt) * 1e6), detail})
    stepStartedAt = now
  }

  const toFailedProbe = (failure: ConnectionFailure): Probe => ({
    server: failure.server,
    ok: false,
    steps,
    failure,
  })

  let failedAttempt: FailedAttempt | undefined
  const options: SessionOptions = {
    servers: [server],
    onlyGiven: true,
    passed: (stage, result) => finishStep(stage, 'ok', describeStage(result)),
    failed: (attempt) => {
      failedAttempt = attempt
    },
  }
  const session = new Session(prepared, {reporter: SILENT}, options)
  let connection: NatsConnection

  try {
    connection = await session.open()
  } catch (error) {
    if (!failedAttempt) throw error
    finishStep(failedAttempt.stage, 'failed')
    return toFailedProbe(explainAttempt(failedAttempt))
  }

  try {
    // The transport does not report the login, which nats.js does. `describeUser` ignores its
    // errors, so an error in this block is one of JetStream.
    finishStep('login', 'ok', await describeUser(connection, prepared, server))
    const jetstream = await askJetStream(connection, prepared.settings)
    finishStep('jetstream', jetstream.status, jetstream.detail)
    return {server: formatUrl(server), ok: true, steps}
  } catch (error) {
    finishStep('jetstream', 'failed')
    const {message: problem, hint = '', exitCode} = describeError(error)
    return toFailedProbe({server: formatUrl(server), problem, hint, exitCode})
  } finally {
    await closeConnection(connection)
  }
}

function describeStage({
  addresses,
  address,
  certificate,
  tls,
  info,
}: StageResult): ProbeStep['detail'] {
  if (addresses) return {addresses}
  if (address) return {address}

  if (tls) {
    const {subject, issuer, subjectaltname, valid_to} = certificate ?? {}
    return omitEmpty({
      protocol: tls,
      subject: String(subject?.CN ?? ''),
      names: subjectaltname?.replace(/(DNS|IP Address):/g, ''),
      issuer: String(issuer?.CN ?? ''),
      expires: valid_to && new Date(valid_to).toISOString(),
    })
  }

  if (!info) return {}
  const {server_name, version, cluster, max_payload} = info as typeof info & {cluster?: string}
  return omitEmpty({name: server_name, version, cluster, max_payload})
}

/**
 * The credentials that were `sent`, and the user and account on the server. The last two are left
 * out with --minimal-requests, and if the server is older than 2.10 or does not permit the request.
 */
async function describeUser(
  connection: NatsConnection,
  {settings, logins}: Prepared,
  server: Server,
) {
  const sent = logins.get(server)?.login.sent.join(' and ') || 'nothing'
  if (settings['minimal-requests']?.value) return {sent}

  try {
    const answer = await connection.request('$SYS.REQ.USER.INFO', '', {
      timeout: Math.min(settings.timeout.value, 1000),
    })
    const {data} = parsePlainJson(answer.string()) as {data?: {user?: string; account?: string}}
    return omitEmpty({user: data?.user, account: data?.account, sent})
  } catch {
    return {sent}
  }
}

type AccountInfo = {
  domain?: string
  streams?: number
  memory?: number
  storage?: number
  limits?: {max_memory: number; max_storage: number}
  tiers?: object | null
  error?: {description?: string}
}

async function askJetStream(
  connection: NatsConnection,
  settings: Settings,
): Promise<Pick<ProbeStep, 'status' | 'detail'>> {
  const {'js-api-prefix': givenPrefix, 'js-domain': domain, timeout} = settings
  const prefix = givenPrefix?.value ?? (domain ? `$JS.${domain.value}.API` : '$JS.API')
  // A missing JetStream is only an error if the settings name a prefix or a domain.
  const handleMissingJetStream = (reason: string) => {
    if (!givenPrefix && !domain) return {status: 'none' as const, detail: {reason}}
    const options = {exitCode: ExitCode.NoResponders, hint: 'check --js-domain and --js-api-prefix'}
    throw new CliError(`no JetStream at ${prefix}: ${reason}`, options)
  }

  let answer: Msg
  try {
    answer = await connection.request(`${prefix}.INFO`, '', {timeout: timeout.value})
  } catch (error) {
    if (describeError(error).exitCode === ExitCode.NoResponders) {
      return handleMissingJetStream('no response')
    }
    throw error
  }

  const info = parseAccountInfo(answer)
  const {streams, storage, memory, limits, tiers, error} = info
  if (error) return handleMissingJetStream(error.description ?? 'refused')

  // An account with tiers has its limits in them, and reports 0 as its own. So no limit is shown.
  const formatUsage = (used = 0, limit = -1) =>
    tiers ? bytes(used) : `${bytes(used)} of ${limit < 0 ? 'unlimited' : bytes(limit)}`
  const detail = omitEmpty({
    domain: info.domain,
    streams,
    storage: formatUsage(storage, limits?.max_storage),
    memory: formatUsage(memory, limits?.max_memory),
  })
  return {status: 'ok', detail}
}

function parseAccountInfo(answer: Msg): AccountInfo {
  try {
    const account = parsePlainJson(answer.string()) as AccountInfo | null
    if (typeof account === 'object' && account !== null) return account
  } catch {}
  throw new CliError('invalid response from JetStream: not a JSON object')
}

function omitEmpty(values: {[name: string]: string | number | undefined}): ProbeStep['detail'] {
  const kept = Object.entries(values).filter(([, value]) => value !== undefined && value !== '')
  return Object.fromEntries(kept) as ProbeStep['detail']
}
