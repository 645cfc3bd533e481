import {UsageError} from '#core/base/errors.ts'
import {maskUnparsedUrl} from '#core/base/secrets.ts'
import {quote} from '#core/base/text.ts'
import type {ProxyServer} from '#core/wire/server.ts'
import {describeSource, type Setting, type Settings} from './settings.ts'

const KINDS = {
  'socks-proxy': {kind: 'SOCKS5', scheme: 'socks5', pattern: /^socks5h?:\/\//i, port: 1080},
  'http-proxy': {kind: 'HTTP', scheme: 'http', pattern: /^http:\/\//i, port: 80},
} as const

type ChosenProxy = {flag: keyof typeof KINDS; setting: Setting} & (typeof KINDS)[keyof typeof KINDS]

/** The setting of the proxy. `resolveSettings` leaves at most one. */
export function findProxy(settings: Settings): ChosenProxy | undefined {
  const flag = settings['http-proxy'] ? 'http-proxy' : 'socks-proxy'
  const setting = settings[flag]
  return setting && {flag, setting, ...KINDS[flag]}
}

/** Parses `SCHEME://[USER:PASSWORD@]HOST[:PORT]`. */
export function parseProxy(settings: Settings): ProxyServer | undefined {
  const chosen = findProxy(settings)
  if (!chosen) return undefined

  const {flag, setting, kind, scheme, pattern, port} = chosen
  try {
    const url = new URL(setting.value)
    if (url.hostname && pattern.test(setting.value)) {
      return {
        kind,
        host: url.hostname.replace(/^\[|\]$/g, ''),
        port: url.port ? Number(url.port) : port,
        ...(url.username && {
          user: decodeURIComponent(url.username),
          password: decodeURIComponent(url.password),
        }),
      }
    }
  } catch {}

  const article = kind === 'HTTP' ? 'an' : 'a'
  throw new UsageError(
    `${describeSource(setting, flag)}: ${quote(maskUnparsedUrl(setting.value))} is not ${article} ${kind} proxy`,
    `use ${scheme}://HOST:PORT or ${scheme}://USER:PASSWORD@HOST:PORT`,
  )
}
