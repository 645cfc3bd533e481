import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {parseDecode} from '#core/codecs/kind.ts'
import {contextPath, readContext, type SavedContext} from '#core/connection/context-store/store.ts'
import {needsProgram} from '#core/connection/login/secrets.ts'
import {listSettings} from '#core/connection/settings/table.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {type ConnectionResult, type MaskedContext, maskedContext} from './masked.ts'
import {describeMissingReferences} from './references.ts'
import {renderContext} from './render.ts'

/** The result of a check. An unreadable context only has a name. */
export type CheckedContext = ({name: string} | MaskedContext) & {valid: boolean; faults: string[]}
export type CheckOutcome = {
  result: CheckedContext
  /** The exit code that commands would have with this context. */
  exitCode: number
  /** Undefined if the context cannot be read. */
  saved?: SavedContext
  /** Only with --connect. */
  attempt?: ConnectionResult
}

/** Checks a context, its files and settings, and with `connect` the connection. */
export async function checkContext(
  name: string,
  flags: {connect?: boolean; timeout?: string; trace?: boolean},
  reporter: Reporter,
): Promise<CheckOutcome> {
  let saved: SavedContext
  try {
    saved = {name, path: contextPath(name), context: readContext(name)}
  } catch (error) {
    const {message, exitCode} = describeError(error)
    return {result: {name, valid: false, faults: [message]}, exitCode}
  }

  const faults = describeMissingReferences(saved.context)
  if (faults.length === 0) faults.push(...(await findSettingsFaults(saved)))
  const attempt = flags.connect ? await tryConnection(saved, flags, reporter) : undefined
  const failedAttempt = attempt?.ok === false ? attempt : undefined
  // A fault of the settings decides the exit code, also if it makes the connection fail.
  const exitCode = faults.length > 0 ? ExitCode.Usage : (failedAttempt?.exitCode ?? ExitCode.Done)
  if (failedAttempt && !faults.includes(failedAttempt.error)) faults.push(failedAttempt.error)

  return {
    result: {...maskedContext(saved, attempt), valid: faults.length === 0, faults},
    exitCode,
    saved,
    attempt,
  }
}

/**
 * Finds the errors that commands with this context report before they connect, by preparing a
 * connection without opening it. Keys and TLS files that need the program nsc or op are left out.
 */
async function findSettingsFaults(saved: SavedContext): Promise<string[]> {
  const {resolveSettings} = await import('#core/connection/settings/settings.ts')
  const {prepare} = await import('#core/connection/prepare.ts')
  try {
    parseDecode(saved.context.decode, 'decode')
    // No flags and no variables apply. The build defines VERSION.
    const settings = resolveSettings({}, {}, saved, VERSION)
    // The settings of a login, and those of TLS, depend on each other, so whole groups are removed.
    const {nsc, creds, nkey, jwt, seed, tlscert, tlskey, tlsca} = settings
    if (nsc || [creds, nkey, jwt, seed].some(needsProgram)) {
      for (const name of ['nsc', 'creds', 'nkey', 'jwt', 'seed'] as const) delete settings[name]
    }
    if ([tlscert, tlskey, tlsca].some(needsProgram)) {
      for (const name of listSettings('tls file')) delete settings[name]
    }
    await prepare(settings)
    return []
  } catch (error) {
    const {message, stack} = describeError(error)
    // Only the description of an unexpected error, which is a bug, has a stack.
    if (stack) throw error
    return [message]
  }
}

export const renderCheck = ({result, saved, attempt}: CheckOutcome): string =>
  saved
    ? renderContext(saved, attempt)
    : `Could not load ${result.name}: ${result.faults.join('; ')}\n`

/** Tests the connection with only the settings of a context, and the given timeout. */
export async function tryConnection(
  {name, context}: SavedContext,
  {timeout, trace}: {timeout?: string; trace?: boolean},
  reporter: Reporter,
): Promise<ConnectionResult> {
  try {
    const {resolveSettings} = await import('#core/connection/settings/settings.ts')
    const {completeSettings} = await import('#core/connection/complete-settings.ts')
    const {closeConnection, openConnection} = await import('#core/connection/connect.ts')
    const {NATS_TIMEOUT} = process.env
    const settings = await completeSettings(
      resolveSettings({timeout, trace}, {NATS_TIMEOUT}, {name, context}, VERSION),
    )
    await closeConnection(
      await openConnection(settings, {
        reporter,
        trace: trace ? (text) => reporter.inform(text) : undefined,
      }),
    )
    return {ok: true}
  } catch (error) {
    const {message, exitCode, stack} = describeError(error)
    // Only the description of an unexpected error, which is a bug, has a stack.
    if (stack) throw error
    return {ok: false, error: message, exitCode}
  }
}

/** @param result is still printed with --json */
export const connectionFailure = (
  {error, exitCode}: ConnectionResult & {ok: false},
  name: string,
  result: unknown,
): CliError =>
  new CliError(error, {
    exitCode,
    result,
    hint: `\`${shellLine`nats context explain ${name} --connect`}\` shows which step fails`,
  })
