import {createHmac} from 'node:crypto'
import {toBytes} from '#core/message/headers.ts'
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

const MIN_HASH_LENGTH = 16

/**
 * Returns a character for each byte of the text, but at least `MIN_HASH_LENGTH`. The Go client
 * refuses a key file with other hashes.
 */
function computeHash(secret: Buffer, text: Uint8Array): string {
  const length = Math.max(MIN_HASH_LENGTH, text.length)
  // Five bytes make eight characters, and each HMAC gives 32 bytes.
  const neededBytes = 5 * Math.ceil(length / 8)
  const blocks = [createHmac('sha256', secret).update(text).digest()]
  while (32 * blocks.length < neededBytes) {
    const number = Buffer.alloc(4)
    number.writeUInt32BE(blocks.length)
    blocks.push(
      createHmac('sha256', secret).update(blocks.at(-1)!).update(text).update(number).digest(),
    )
  }

  const bytes = Buffer.concat(blocks)
  let hash = ''
  // Base 32 of JavaScript has the alphabet of base32hex.
  for (let at = 0; at < neededBytes; at += 5) {
    hash += bytes.readUIntBE(at, 5).toString(32).padStart(8, '0')
  }
  return hash.slice(0, length)
}

/** Replaces texts with hashes, which are the same for the same secret. */
export class TokenHasher {
  private readonly secret: Buffer
  private readonly onNew: (hash: string, original: string) => void
  private readonly known = new DistinctTexts()
  private readonly cache = new Map<string, string>()
  /** Until 0.9.0, every hash had the minimum length. The texts of such a key file keep theirs. */
  private readonly shortHashes = new Map<string, string>()

  /** @param onNew is called once for each hash, also for those in `keys` */
  constructor(keys: ObfuscationKeys, onNew: (hash: string, original: string) => void) {
    this.secret = keys.secret
    this.onNew = onNew
    for (const [hash, original] of keys.originals) {
      this.record(hash, original)
      if (hash.length < Buffer.byteLength(original)) this.shortHashes.set(original, hash)
    }
  }

  get size(): number {
    return this.known.size
  }

  readonly hashText = (text: string): string => {
    if (text === '') return text
    const cached = this.cache.get(text) ?? this.shortHashes.get(text)
    if (cached) return cached

    const hash = computeHash(this.secret, toBytes(text))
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
