export const MASK = '***'

const SEED = /\bS[UAOCNX][A-Z2-7]{40,}\b/g

export const maskSeeds = (text: string): string => text.replace(SEED, MASK)

/** Patterns of secrets. They are bounded so that long texts are searched in linear time. */
const SECRETS: [RegExp, string][] = [
  [/-----BEGIN.*?(?:-----END[^-]*-+|$)/gs, MASK],
  [SEED, MASK],
  [/\beyJ[\w-]{8,200}\.[\w-]{8,}(?:\.[\w-]*)?/g, MASK],
  [/(\bdata:[^\s,]{0,100},)[\w+/=%-]+/g, `$1${MASK}`],
]

/**
 * Parts of the names of flags, variables, headers and fields with secrets: `--pass`, `API_TOKEN`,
 * `Authorization`.
 */
const NAMES = 'pass|pwd|token|secret|seed|jwt|api-?key|authorization|cookie'
const SECRET_NAME = new RegExp(NAMES, 'i')
const SECRET_FLAG = new RegExp(`(?:^|\\s)--?(?:[\\w-]{0,40}(?:${NAMES})|user\\b|nkey\\b)`, 'i')
const SECRET_VALUE = new RegExp(`(?:${NAMES})[\\w-]{0,40}["']?\\s{0,9}[:=]`, 'i')

/**
 * Whether the value of a flag is a secret, by the name of the flag. test/conventions/contract.test.ts checks
 * this for all flags.
 */
export const isSecretName = (flag: string): boolean => SECRET_NAME.test(flag)

/**
 * Whether a command line may contain a secret, so that it must not be saved. A user without a
 * password is a token.
 */
export const hasSecret = (line: string): boolean =>
  SECRET_FLAG.test(line) || SECRET_VALUE.test(line) || maskSecrets(line) !== line

/** Masks secrets by their form: nkey seeds, JWTs, credentials, and logins and queries in URLs. */
export function maskSecrets(text: string): string {
  const masked = SECRETS.reduce((rest, [secret, shown]) => rest.replace(secret, shown), text)
  return masked.includes('://') ? masked.replace(/[^\s,]+/g, maskUrl) : masked
}

/**
 * Masks the login in a URL, except for the user name before a password, and the query of a
 * websocket URL.
 */
function maskUrl(word: string): string {
  const start = word.indexOf('://') + 3
  if (start < 3) return word

  const at = word.lastIndexOf('@')
  const user = word.slice(start, at).match(/^[^:@/]*:/)?.[0] ?? ''
  const withoutLogin = at > start ? word.slice(0, start) + user + MASK + word.slice(at) : word
  const query = withoutLogin.indexOf('?', start)
  if (query < 0 || !/wss?$/i.test(word.slice(0, start - 3))) return withoutLogin

  const end = withoutLogin.indexOf('"', query)
  return withoutLogin.slice(0, query + 1) + MASK + (end < 0 ? '' : withoutLogin.slice(end))
}

/**
 * Masks a list of servers or a proxy: `nats://user:***@host`, or `nats://***@host` for a token. An
 * invalid port is masked too, because it may be part of a password.
 */
export function maskUrls(urls: string): string {
  const masked = urls.split(',').map((url) => {
    if (url.includes('@')) {
      return url.replace(/^(\s*(?:[a-z][a-z\d+.-]*:\/\/)?)([^:@/]*:)?.*@/is, `$1$2${MASK}@`)
    }
    return url.replace(
      /^((?:[a-z][a-z\d+.-]*:\/\/)?[^:@/[\]]+:)(?!\d*(?:[/?#]|\s*$))[^/?#:]+/i,
      `$1${MASK}`,
    )
  })
  return maskSecrets(masked.join(','))
}

/**
 * Whether a value given as a file name may be a secret, even a damaged one: it has several lines or
 * a long run of characters as in seeds, JWTs and base64.
 */
export function mayBeSecret(value: string): boolean {
  if (/[\r\n]/.test(value) || maskSecrets(value) !== value) return true
  if (/^(\/|\.{1,2}\/|~|file:|[a-z]:\\)/i.test(value)) return false
  const runs = value.replace(/\s/g, '').match(/[\w+=]{16,}/g) ?? []
  return runs.some(
    (run) => /^[A-Z2-7]+$/.test(run) || (run.length >= 20 && /\d|[a-z][A-Z]|[A-Z]{2}/.test(run)),
  )
}
