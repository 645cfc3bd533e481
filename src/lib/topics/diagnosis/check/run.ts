// Runs the checks of `server check`. A `MonitoringCheck` turns its flags into a `PreparedCheck`,
// without connecting. A `Task` adds the connection settings. When it runs, the check sends its own
// requests through a `CheckTarget`, which opens connections on demand.

import type {NatsConnection} from '@nats-io/nats-core'
import type {Interfaces} from '@oclif/core'
import {forEachConcurrently} from '#core/base/concurrent.ts'
import {describeError} from '#core/base/errors.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {setDeadline, waitAtMost} from '#core/base/timer.ts'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {findSystemLogin} from '#core/connection/login/system-login.ts'
import {isSystemUser} from '#core/connection/login/system-user.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {createApi, type JetStreamApi} from '#core/jetstream/api/api.ts'
import {formatWaitedTime} from '#core/output/human.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {Servers} from '#core/system-api/servers.ts'
import type {CheckStatus, CheckVerdict, Level} from '../thresholds/status.ts'

export type CheckResult = CheckVerdict & {
  suite: string
  item: string
  name?: string
  /** Whether the object could be checked. */
  isReached: boolean
  /** In milliseconds. */
  duration: number
}

/** The exit codes of Nagios plugins. */
export const CODES = {ok: 0, warning: 1, critical: 2, unknown: 3} as const

/** By importance: a warning matters more than an unknown status. */
export const LEVELS: readonly Level[] = ['critical', 'warning', 'unknown', 'ok']

export const findWorstLevel = (statuses: readonly CheckStatus[]): Level =>
  LEVELS.find((level) => statuses.some((status) => status.level === level)) ?? 'ok'

/**
 * Requests fail at the timeout with an error that names the cause, so the check waits a little
 * longer.
 */
const SLACK_MS = 250

/**
 * Runs a check within the timeout of the target. An unreachable, slow or hung server is a result as
 * well.
 */
async function runCheck(
  {suite}: MonitoringCheck,
  {item, run}: PreparedCheck,
  target: CheckTarget,
): Promise<CheckResult> {
  const started = performance.now()
  const {timeout} = target
  const outcome = await new Promise<Outcome>((resolve) => {
    const timeOut = () =>
      resolve(failed('critical', `no result within ${formatWaitedTime(timeout, started)}`))
    const cancel = setDeadline(timeout + SLACK_MS, timeOut)
    run(target)
      .then((verdict) => resolve({...verdict, isReached: true}))
      .catch((error) => resolve(toFailedOutcome(error, target)))
      .finally(cancel)
  })
  return {suite, item, ...outcome, duration: performance.now() - started}
}

type Outcome = CheckVerdict & {isReached: boolean}

const failed = (level: Level, text: string): Outcome => ({
  statuses: [{level, text}],
  measures: [],
  isReached: false,
})

/**
 * Problems of the system are critical. After errors in settings or this program, its status is
 * unknown.
 */
function toFailedOutcome(error: unknown, {trace}: CheckTarget): Outcome {
  const {message, stack} = describeError(error)
  if (stack) trace?.(stack)
  const isBugOrUsageError = stack !== undefined || (error as Error).name === 'UsageError'
  return failed(isBugOrUsageError ? 'unknown' : 'critical', message.replace(/:?\s*\n\s*/g, '; '))
}

/** A check whose options have been read. */
export type PreparedCheck = {
  /** The name of the checked object, `ORDERS`. */
  item: string
  /** @throws CliError when the object cannot be checked */
  run(target: CheckTarget): Promise<CheckVerdict>
}
export const prepared = (item: string, run: PreparedCheck['run']): PreparedCheck => ({item, run})

/** What one subcommand of `server check` looks for. */
export type MonitoringCheck<F extends Interfaces.FlagInput = Interfaces.FlagInput> = {
  /** Its name in metrics and JSON. */
  suite: string
  flags: F
  /** @throws UsageError for invalid options, before anything connects */
  prepare(options: Interfaces.InferredFlags<F>): PreparedCheck
}

/** Infers the types of the options from the flags. */
export const defineCheck = <F extends Interfaces.FlagInput>(
  check: MonitoringCheck<F>,
): MonitoringCheck<F> => check

/** A check to run, with the settings of its connection. Checks in a configuration have names. */
export type Task = {
  name?: string
  check: MonitoringCheck
  prepared: PreparedCheck
  settings: Settings
}

/** A check that has no result after this time (ms) lets the next one start. */
const TURN_MS = 50

/** The result of a check that is still running or waiting. */
export const toUnfinished = ({name, check, prepared}: Task, duration: number): CheckResult => ({
  name,
  suite: check.suite,
  item: prepared.item,
  ...failed('critical', 'no result within the timeout of the scrape'),
  duration,
})

/**
 * Runs checks in parallel, with one connection for equal settings. Returns the results in the order
 * of the checks.
 *
 * @param results gets each result as soon as it is known
 */
export async function runAll(
  tasks: readonly Task[],
  trace?: (text: string) => void,
  results: CheckResult[] = [],
): Promise<CheckResult[]> {
  const targets = new Map<Settings, CheckTarget>()
  const ensureTarget = (settings: Settings) =>
    targets.getOrInsertComputed(settings, () => createTarget(settings, trace))

  const runTask = async ([i, {name, check, prepared, settings}]: [number, Task]) => {
    results[i] = {name, ...(await runCheck(check, prepared, ensureTarget(settings)))}
  }

  const started: Promise<void>[] = []
  try {
    await forEachConcurrently(tasks.entries(), CONCURRENCY.tasks, async (entry) => {
      started.push(runTask(entry))
      await waitAtMost(TURN_MS, started.at(-1)!)
    })
    await Promise.all(started)
    return results
  } finally {
    await Promise.all([...targets.values()].map((target) => target.close()))
  }
}

/** Maximum time to close a connection. No requests are pending then. */
const CLOSE_MS = 250

/** The shared connection of checks with the same settings. */
export type CheckTarget = {
  settings: Settings
  /** Undefined without --trace. */
  trace?: (text: string) => void
  /** In milliseconds. */
  timeout: number
  /** Opens a separate connection. All servers are tried within the timeout, even if some hang. */
  connect(): Promise<NatsConnection>
  /** The shared connection, which is opened at the first call. */
  connection(): Promise<NatsConnection>
  jetstream(): Promise<JetStreamApi>
  /** For requests that need the system account. */
  servers(): Promise<Servers>
  close(): Promise<void>
}

function createTarget(settings: Settings, trace: CheckTarget['trace']): CheckTarget {
  const opened: Promise<NatsConnection>[] = []
  let sharedConnection: Promise<NatsConnection> | undefined
  let systemConnection: Promise<NatsConnection> | undefined

  const open = (wanted: Settings) => {
    const {server, timeout} = wanted
    const timeoutPerServer = Math.ceil(timeout.value / server.value.length)

    // The result of the check reports connection problems.
    const connection = openConnection(
      {...wanted, timeout: {...timeout, value: timeoutPerServer}},
      {reporter: SILENT, trace},
    )
    connection.catch(() => {})
    opened.push(connection)
    return connection
  }

  const connect = () => open(settings)
  const connection = () => {
    sharedConnection ??= connect()
    return sharedConnection
  }

  /** NAME-sys is used only if the servers do not answer the current user. */
  const connectSystem = async () => {
    const login = findSystemLogin(settings)
    const isOwnEnough =
      login?.from === 'context' && (await isSystemUser(connection(), settings.timeout.value / 4))
    return login && !isOwnEnough ? open(login.settings) : connection()
  }

  return {
    settings,
    trace,
    timeout: settings.timeout.value,
    connect,
    connection,
    jetstream: async () => createApi(await connection(), settings),
    async servers() {
      const {LiveServers} = await import('#core/system-api/live.ts')
      systemConnection ??= connectSystem()
      return new LiveServers(await systemConnection, settings.timeout.value)
    },
    async close() {
      const close = (connection: NatsConnection) => closeConnection(connection, CLOSE_MS)
      await Promise.allSettled(opened.map((connection) => connection.then(close)))
    },
  }
}
