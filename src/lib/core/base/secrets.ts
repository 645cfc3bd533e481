/** What is shown in place of a secret. */
export const MASK = '***'

/** An nkey seed, also a damaged one: S, a letter for the kind of key, and base32. */
const SEED = /\bS[UAOCNX][A-Z\d]{40,}\b/g

export const resemblesSeed = (text: string): boolean => text.search(SEED) >= 0
export const maskSeeds = (text: string): string => text.replace(SEED, MASK)

/** Patterns with their replacements. They are bounded so that a search takes linear time. */
const SECRETS: [RegExp, string][] = [
  // A PEM block or a block of a credentials file, also if its end is missing.
  [/-----BEGIN.*?(?:-----END[^-]*-+|$)/gs, MASK],
  [SEED, MASK],
  // A JWT: `eyJ` is `{"` in base64.
  [/\beyJ[\w-]{8,200}\.[\w-]{8,}(?:\.[\w-]*)?/g, MASK],
  // The content of a data: URL.
  [/(\bdata:[^\s,]{0,100},)[\w+/=%-]+/g, `$1${MASK}`],
]

/**
 * Parts of the names of flags, variables, headers and fields with secrets: `--pass`, `API_TOKEN`,
 * `Authorization`.
 */
const SECRET_NAME_PARTS = 'pass|pwd|token|secret|seed|jwt|api-?key|authorization|cookie'
const SECRET_NAME = new RegExp(SECRET_NAME_PARTS, 'i')
/** A flag anywhere in a command line: `--db-password`, `--user`. */
const SECRET_FLAG = new RegExp(
  `(?:^|\\s)--?(?:[\\w-]{0,40}(?:${SECRET_NAME_PARTS})|user\\b|nkey\\b)`,
  'i',
)
/** A name before a value: `API_TOKEN=`, `"password":`. */
const SECRET_VALUE = new RegExp(`(?:${SECRET_NAME_PARTS})[\\w-]{0,40}["']?\\s{0,9}[:=]`, 'i')

/**
 * Whether the value of a flag is a secret, by the name of the flag.
 * test/conventions/contract.test.ts checks this for all flags.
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
  return masked.includes('://') ? masked.split(WORD_END).map(maskUrlInWord).join('') : masked
}

/** A comma can be part of a password. It ends a word only after a quote, or before another URL. */
const WORD_END = /(\s+|(?<="),|,(?=[a-z\d]{1,10}:\/\/))/i

/**
 * Masks the login in a URL, except for the user name before a password, and the query of a
 * websocket URL. The word comes from any text, and is unchanged if it has no `://`.
 */
function maskUrlInWord(word: string): string {
  const afterScheme = word.indexOf('://') + 3
  if (afterScheme < 3) return word

  const atSign = word.lastIndexOf('@')
  const userAndColon = word.slice(afterScheme, atSign).match(/^[^:@/]*:/)?.[0] ?? ''
  const withoutLogin =
    atSign > afterScheme
      ? word.slice(0, afterScheme) + userAndColon + MASK + word.slice(atSign)
      : word
  const queryStart = withoutLogin.indexOf('?', afterScheme)
  if (queryStart < 0 || !/wss?$/i.test(word.slice(0, afterScheme - 3))) return withoutLogin

  // In a message or in JSON, the URL can be in quotes. The closing quote and the rest are kept.
  const closingQuote = withoutLogin.indexOf('"', queryStart)
  return (
    withoutLogin.slice(0, queryStart + 1) +
    MASK +
    (closingQuote < 0 ? '' : withoutLogin.slice(closingQuote))
  )
}

/**
 * Masks what should be a URL or a list of servers, but cannot be parsed: everything from its scheme
 * to its last `@`. After that, an invalid port is masked, because it may be a password.
 */
export function maskUnparsedUrl(text: string): string {
  const [scheme = ''] = /^\s*[a-z][a-z\d+.-]*:\/\//i.exec(text) ?? []
  const atSign = text.lastIndexOf('@')
  const start = atSign < 0 ? '' : `${scheme}${MASK}@`
  // Keeps the scheme and `host:` ($1), and masks what follows. The lookahead spares a valid port:
  // digits up to a path, a query, a fragment or the end.
  const maskPort = (url: string) =>
    url.replace(
      /^((?:[a-z][a-z\d+.-]*:\/\/)?[^:@/[\]]+:)(?!\d*(?:[/?#]|\s*$))[^/?#:]+/i,
      `$1${MASK}`,
    )
  return maskSecrets(
    start +
      text
        .slice(atSign + 1)
        .split(',')
        .map(maskPort)
        .join(),
  )
}

/**
 * Whether a value given as a file name may be a secret, even a damaged one: it has several lines or
 * a long run of characters as in seeds, JWTs and base64.
 */
export function mayBeSecret(value: string): boolean {
  if (/[\r\n]/.test(value) || maskSecrets(value) !== value) return true
  // It begins like a path, whose folders may have long, random names.
  if (/^(\/|\.{1,2}\/|~|file:|[a-z]:\\)/i.test(value)) return false
  const runs = value.replace(/\s/g, '').match(/[\w+=]{16,}/g) ?? []
  // A run of base32 may be part of a seed. Other runs must be longer, and unlike a plain word.
  return runs.some(
    (run) => /^[A-Z2-7]+$/.test(run) || (run.length >= 20 && /\d|[a-z][A-Z]|[A-Z]{2}/.test(run)),
  )
}
