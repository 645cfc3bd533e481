import {CliError, ExitCode} from '#core/base/errors.ts'
import {quoteForShell} from '#core/base/text.ts'
import {formatAddress} from '#core/wire/server.ts'
import type {SavedContext} from '../context-store/store.ts'
import {parseServers} from './servers.ts'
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

/** A warning if NATS_URL names other servers than the context that the user asked for. */
export function describeOverruled(
  {server}: Settings,
  {name, context}: SavedContext,
): string | undefined {
  if (server.source.from !== 'environment' || context.url === '') return undefined
  const saved = savedAddresses(context.url)
  const used = server.value.map(formatAddress)
  if (used.every((address) => saved.includes(address))) return undefined
  return `NATS_URL takes precedence over context "${name}": using ${used.join(', ')}; unset it to use the context`
}

/** An invalid URL is no error here, because it is not used. */
function savedAddresses(url: string): string[] {
  try {
    return parseServers(url, 'context').map(formatAddress)
  } catch {
    return []
  }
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
