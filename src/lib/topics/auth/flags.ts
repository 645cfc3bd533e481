import {UsageError} from '#core/base/errors.ts'
import type {Algorithm} from '#core/base/key-ids.ts'
import {shownUrl} from '#core/connection/settings/shown-urls.ts'
import {
  Flags,
  type FlagValues,
  forceOverrideFlag,
  mayBeEmpty,
  repeatable,
  textFlag,
} from '#core/flags/flags.ts'
import type {OperatorClaims} from './jwt/claims.ts'

export const secretsFlag = Flags.boolean({
  summary: 'Show seeds, and JWTs that log in without one, in JSON instead of ***',
})

export const algorithmFlag = (byDefault: string) =>
  Flags.option({
    options: ['ed25519', 'mldsa44', 'mldsa65', 'mldsa87'] as const satisfies Algorithm[],
    summary: `Algorithm of the new key; mldsa is post-quantum, and needs server 2.15.4 (default: ${byDefault})`,
  })()

export const sealFlags = {
  output: textFlag('FILE', 'Write to this file instead of stdout'),
  b64: Flags.boolean({
    allowNo: true,
    default: true,
    summary: 'Encrypted data is base64; --no-b64 for bytes',
  }),
  force: forceOverrideFlag('Replace an existing --output file'),
}

export const tagFlag = (summary: string) => repeatable('TAG', summary, {emptyMeansNotGiven: true})

/** Converts a tag to the form that servers compare. */
export const cleanTag = (tag: string): string => tag.trim().toLowerCase()
const clean = (tags: string[]) => [...new Set(tags.map(cleanTag).filter(Boolean))]

/** Returns an object to assign to claims. Its `tags` is undefined if no tag is left. */
export function withTags(
  tags: string[] = [],
  added: string[] = [],
  removed: string[] = [],
): {tags?: string[]} {
  const gone = clean(removed)
  const kept = clean([...tags, ...added]).filter((tag) => !gone.includes(tag))
  return {tags: kept.length > 0 ? kept : undefined}
}

export const operatorFlags = {
  service: repeatable('URL', 'URL of the servers, for clients', {emptyMeansNotGiven: true}),
  'account-server': Flags.string({
    ...mayBeEmpty,
    helpValue: 'URL',
    summary:
      'URL that nsc pushes accounts to: nats:// for servers with the NATS resolver, http:// for an account server',
  }),
  tags: tagFlag('Tag of the operator'),
}

export function applyOperatorFlags(
  nats: OperatorClaims & {tags?: string[]},
  flags: FlagValues<typeof operatorFlags>,
  removedTags?: string[],
): void {
  const {service, 'account-server': server, tags} = flags
  if (server) checkServerUrl('--account-server', server, ['nats', 'tls', 'http', 'https'])
  if (service) nats.operator_service_urls = service.map((url) => serviceUrl('--service', url))
  if (server !== undefined) nats.account_server_url = server.trim() || undefined
  if (tags || removedTags) Object.assign(nats, withTags(nats.tags, tags, removedTags))
}

/** Parses a URL, but rejects invalid characters as servers do. The URL class would correct them. */
function parseUrl(text: string): URL | undefined {
  // White space, control characters and a `%` without two hex digits are invalid.
  const hasValidCharacters = !/[\s\0-\x1f\x7f]|%(?![\da-f]{2})/i.test(text)
  return hasValidCharacters && URL.canParse(text) ? new URL(text) : undefined
}

export function checkWebUrl(flag: string, text: string): void {
  if (!parseUrl(text)?.hostname) {
    throw new UsageError(
      `${flag}: ${shownUrl(text)} is not the URL of a web page`,
      'use a URL such as https://example.com',
    )
  }
}

function checkServerUrl(flag: string, text: string, schemes: string[]): void {
  const url = parseUrl(text)
  if (url?.host && schemes.includes(url.protocol.slice(0, -1))) return
  throw new UsageError(
    `${flag}: ${shownUrl(text)} is not a valid URL for this flag`,
    `the URL must begin with one of ${schemes.map((name) => `${name}://`).join(', ')}`,
  )
}

/** Checks a URL that an operator publishes to clients, and removes a slash at its end. */
export function serviceUrl(flag: string, text: string): string {
  const url = text.trim().replace(/\/$/, '')
  checkServerUrl(flag, url, ['nats', 'tls', 'ws', 'wss'])
  const [, authority = ''] = url.split('://')
  if (authority.includes('@')) {
    throw new UsageError(
      `${flag}: ${shownUrl(url)} has a login`,
      'leave it out: the JWT of an operator is public',
    )
  }
  if (authority.includes('/')) {
    throw new UsageError(`${flag}: ${shownUrl(url)} has a path`, 'leave it out')
  }

  return url
}
