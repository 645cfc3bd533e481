import {hash} from 'node:crypto'

/** The maximum length of a name in Kubernetes. */
const MAX_LENGTH = 253
const HASH_LENGTH = 8

/**
 * Valid names in Kubernetes (RFC 1123) for streams, buckets or consumers. Names that would become
 * equal or too long end with a hash.
 *
 * @param prefix a valid prefix for each name
 */
export function resourceNames(names: string[], prefix = ''): Map<string, string> {
  const plain = names.map((name) => ({
    name,
    text: prefix + name.toLowerCase().replace(/[^a-z0-9]/g, '-'),
  }))
  const counts = new Map<string, number>()
  for (const {text} of plain) counts.set(text, (counts.get(text) ?? 0) + 1)
  return new Map(
    plain.map(({name, text}) => {
      const isUsable = text.length <= MAX_LENGTH && counts.get(text) === 1 && VALID.test(text)
      return [name, isUsable ? text : withHash(text, prefix + name)]
    }),
  )
}

const VALID = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/

function withHash(text: string, name: string): string {
  const start = text.slice(0, MAX_LENGTH - HASH_LENGTH - 1).replace(/^-+|[-.]+$|(?<=\.)-+/g, '')
  return [start, hash('sha256', name).slice(0, HASH_LENGTH)].filter(Boolean).join('-')
}
