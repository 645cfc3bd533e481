import {findBucketKind} from '#core/jetstream/bucket/kind.ts'
import {adviceCommand} from '#core/jetstream/health/advice.ts'

/** Flags of `stream edit`, and their names in `kv edit` and `object edit`. */
const FLAGS = new Map([
  ['--replicas', '--replicas'],
  ['--max-bytes', '--max-bucket-size'],
  ['--max-age', '--ttl'],
])

/** Replaces `stream info` and `stream edit` of a bucket with its own command, if there is one. */
export function toBucketCommand(words: string[]): string[] {
  const [topic, verb, stream = '', ...rest] = words
  const kind = findBucketKind(stream)
  if (!kind || topic !== 'stream' || (verb !== 'info' && verb !== 'edit')) return words

  // Each flag is followed by its value.
  const flags = rest.map((word, i) => (i % 2 === 0 ? FLAGS.get(word) : word))
  if (!flags.every((word) => word !== undefined)) return words
  return adviceCommand(kind.topic, verb, [stream.slice(kind.prefix.length)], ...flags)
}
