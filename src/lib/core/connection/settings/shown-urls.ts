// Only a parser knows where a password ends, because it can contain commas and other signs.
import {MASK, maskUnparsedUrl} from '#core/base/secrets.ts'
import {formatMaskedUrl, parseServers} from './servers.ts'

/** The value of --server or of a proxy flag, or of their keys in a context, without secrets. */
export const shownAddress = (setting: string, text: string): string =>
  setting.endsWith('proxy') ? shownUrl(text) : shownServers(text)

/** A list of servers without passwords, tokens and queries. */
export function shownServers(text: string): string {
  try {
    const servers = parseServers(text, '')
    return /[@?]/.test(text) ? servers.map(formatMaskedUrl).join() : text
  } catch {
    return maskUnparsedUrl(text)
  }
}

/** The URL of a proxy or a download, without its password or token. */
export function shownUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined
  const rest = url && url.pathname + url.search + url.hash
  // With an @ after the host, the parser has taken a part of a password for the host.
  if (!url?.username || rest!.includes('@')) return maskUnparsedUrl(text)
  const login = url.password ? `${url.username}:${MASK}` : MASK
  return `${url.protocol}//${login}@${url.host}${rest}`
}
