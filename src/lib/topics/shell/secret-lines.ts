import {hasSecret} from '#core/base/secrets.ts'

/**
 * Forms of secrets in a line without quotes. They are bounded so that long lines are searched in
 * linear time.
 */
const SECRETS = [
  // The name of a variable does not tell whether its value is a secret: NATS_USER can be a token.
  /(?:^|[\s;&|(!])[A-Z_][A-Z\d_]{0,100}=\S/,
  // Logins in addresses, which need no scheme, and can contain commas and spaces.
  /:[^\s@]{0,500}@/,
  /@[\w.-]{1,253}:\d/,
  // Queries of URLs, which are often signed.
  /:\/\/[^\s?]{0,2000}\?\S/,
  // Flags, headers and fields with other names than `hasSecret` knows.
  /(?:^|\s)--(?:[\w-]{0,40}-)?key\b/,
  /\b(?:auth|key|credentials?|session|signature|user)(?:[_-]?id)?\s{0,9}[:=]/i,
  /_(?:auth|key|user)=/i,
  /\b(?:bearer|basic) \S{8}/i,
  // The value of a key or a setting with such a name: `kv put CONFIG db.password …`.
  /(?:pass(?:word)?|token|secret|api[_-]?key)\s{1,9}[^\s|>-]/i,
]

/** After the first pattern, the second is a secret. */
const PAIRS: [RegExp, RegExp][] = [
  // Addresses with a token: `-s TOKEN@host`.
  [
    /(?:^|\s)(?:-[a-z]{0,9}s|--[\w-]{0,40}(?:server|proxy|url))|(?:url|proxy|server)s?=|:\/\//i,
    /@/,
  ],
  // Short flags for passwords: `server passwd -p`, and those of other programs, such as `curl -u`.
  [/\bpasswd\b|^!|\|/, /\s-[a-zA-Z]{0,9}[pu]/],
]

/**
 * Whether a line of the shell may contain a secret. In doubt it does: a line that is not saved
 * costs little.
 */
export function mayHaveSecret(line: string): boolean {
  // The shell removes quotes before a command sees its flags: `"--password" …`.
  const plain = line.replace(/['"\\]/g, '')
  if (hasSecret(line) || hasSecret(plain.replace(/[;&|(!]/g, ' '))) return true
  if (SECRETS.some((secret) => secret.test(plain))) return true

  return PAIRS.some(([first, second]) => {
    const at = plain.search(first)
    return at >= 0 && second.test(plain.slice(at))
  })
}
