import {CliError, ExitCode} from '#core/base/errors.ts'
import {quoteForShell} from '#core/base/text.ts'
import {formatAddress} from '#core/wire/server.ts'
import type {Setting, Settings} from './settings.ts'

const isOverride = (setting: Setting<unknown> | undefined): boolean =>
  setting?.source.from === 'flag' || setting?.source.from === 'environment'

/** The name of the context, or the address of the server if it is not that of the context. */
export function nameServer({context, server}: Settings): string {
  return context && !isOverride(server) ? context : formatAddress(server.value[0]!)
}

/**
 * What a command acts on, for questions and reports: `prod`, `10.0.0.1:4222`, `prod, domain edge`.
 */
export function describeTarget(settings: Settings): string {
  const {'js-api-prefix': prefix, 'js-domain': domain} = settings
  const server = nameServer(settings)
  if (prefix && isOverride(prefix)) return `${server}, API ${prefix.value}`
  if (domain && isOverride(domain)) return `${server}, domain ${domain.value}`
  return server
}

/**
 * @param action what is refused: `nats stream rm deletes data`
 * @throws CliError (4) if the settings are read-only
 */
export function refuseIfReadOnly({readOnly}: Settings, action: string): void {
  if (!readOnly) return

  const exitCode = ExitCode.Auth
  if (readOnly.from === 'context') {
    const unlock = `nats context edit ${quoteForShell(readOnly.name)} --no-read-only`
    const hint = `use another context, or allow changes: ${unlock}`
    throw new CliError(`context "${readOnly.name}" is read-only, and ${action}`, {exitCode, hint})
  }

  const hint =
    'to allow changes, unset NATS_READ_ONLY, or start the shell or browser without --read-only'
  throw new CliError(`read-only mode is on, and ${action}`, {exitCode, hint})
}
