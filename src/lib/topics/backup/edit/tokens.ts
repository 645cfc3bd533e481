import {createHmac} from 'node:crypto'
import {toBytes} from '../../../core/message/headers.ts'
import {DistinctTexts} from '../inspect/distinct.ts'
import type {ObfuscationKeys} from './key-file.ts'

/** Wildcards, and the first tokens of buckets and object stores. */
const KEPT_TOKENS = new Set(['*', '>', '$KV', '$O', ''])
/** `{{wildcard(1)}}`, or `$1`. */
const MAPPING_FUNCTION = /^(\{\{.*\}\}|\$\d+)$/
const NAME_PREFIX = /^(KV|OBJ)_/
/** Hashes of short texts are remembered, because most tokens repeat. */
const MAX_CACHED = 4096
const MAX_CACHED_LENGTH = 256

/** Replaces texts with hashes of 16 characters, which are the same for the same secret. */
export class TokenHasher {
  private readonly secret: Buffer
  private readonly onNew: (hash: string, original: string) => void
  private readonly known = new DistinctTexts()
  private readonly cache = new Map<string, string>()

  /** @param onNew is called once for each hash, also for those in `keys` */
  constructor(keys: ObfuscationKeys, onNew: (hash: string, original: string) => void) {
    this.secret = keys.secret
    this.onNew = onNew
    for (const [hash, original] of keys.originals) this.record(hash, original)
  }

  get size(): number {
    return this.known.size
  }

  readonly hashText = (text: string): string => {
    if (text === '') return text
    const cached = this.cache.get(text)
    if (cached) return cached

    const digest = createHmac('sha256', this.secret).update(toBytes(text)).digest()
    // Base 32 of JavaScript has the alphabet of base32hex.
    const toBase32 = (at: number) => digest.readUIntBE(at, 5).toString(32).padStart(8, '0')
    const hash = toBase32(0) + toBase32(5)
    this.record(hash, text)

    if (this.cache.size >= MAX_CACHED) this.cache.clear()
    if (text.length <= MAX_CACHED_LENGTH) this.cache.set(text, hash)
    return hash
  }

  readonly hashSubject = (subject: string): string =>
    subject
      .split('.')
      .map((token) => (KEPT_TOKENS.has(token) ? token : this.hashText(token)))
      .join('.')

  readonly hashDestination = (subject: string): string =>
    subject
      .split('.')
      .map((token) => (MAPPING_FUNCTION.test(token) ? token : this.hashSubject(token)))
      .join('.')

  /** A bucket keeps its prefix, so that its name still fits its subjects. */
  readonly hashStreamName = (name: string): string => {
    const prefix = NAME_PREFIX.exec(name)?.[0] ?? ''
    return prefix + this.hashText(name.slice(prefix.length))
  }

  private record(hash: string, original: string): void {
    if (this.known.add(hash)) this.onNew(hash, original)
  }
}

/** The original of a name, subject or header value. Tokens that are not known stay as they are. */
export function revealValue(
  value: string,
  {originals}: ObfuscationKeys,
): {original: string; unknown: string[]} {
  const unknown: string[] = []
  const tokens = value.split('.').map((token) => {
    if (KEPT_TOKENS.has(token) || MAPPING_FUNCTION.test(token)) return token

    const prefix = NAME_PREFIX.exec(token)?.[0] ?? ''
    const original = originals.get(token.slice(prefix.length))
    if (original !== undefined) return prefix + original

    unknown.push(token)
    return token
  })
  return {original: tokens.join('.'), unknown}
}
