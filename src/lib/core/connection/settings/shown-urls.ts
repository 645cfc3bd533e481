// Only a parser knows where a password ends, because it can contain commas and other signs.
import {MASK, maskSecrets, maskUnparsedUrl} from '#core/base/secrets.ts'
import {parseServers} from './servers.ts'

/** The value of --server or of a proxy flag, or of their keys in a context, without secrets. */
export const shownAddress = (setting: string, text: string): string =>
  setting.endsWith('proxy') ? shownUrl(text) : shownServers(text)

/** The scheme ($1), `user:` ($2), and the rest of the login of a valid URL. */
const LOGIN = /^(\s*(?:[a-z][a-z\d+.-]*:\/\/)?)([^:@]*:)?.*@/is

/** A list of servers as it was written, without passwords, tokens and the queries of websockets. */
export function shownServers(text: string): string {
  try {
    parseServers(text, '')
  } catch {
    return maskUnparsedUrl(text)
  }
  // In a valid list, each comma ends a URL.
  return text
    .split(',')
    .map((url) => maskSecrets(url.replace(LOGIN, `$1$2${MASK}@`)))
    .join()
}

/** The URL of a proxy or a download, without its password or token. */
export function shownUrl(text: string): string {
  const url = URL.parse(text)
  const rest = url && url.pathname + url.search + url.hash
  // With an @ after the host, the parser has taken a part of a password for the host.
  if (!url?.username || rest!.includes('@')) return maskUnparsedUrl(text)
  const login = url.password ? `${url.username}:${MASK}` : MASK
  return `${url.protocol}//${login}@${url.host}${rest}`
}
