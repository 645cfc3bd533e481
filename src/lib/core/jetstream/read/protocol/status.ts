import type {Frame} from '#core/wire/scanner.ts'

/**
 * The meaning of a status message of a consumer (ADR-9, ADR-37):
 * - `alive`: a heartbeat, or flow control
 * - `expired`: a pull request timed out, or there are no more messages
 * - `complete`: a pull request ended early, and another one may follow
 * - `retry`: the consumer is unavailable, or has too many requests
 * - `gone`: the consumer was deleted
 * - `refused`: the request is wrong
 */
export type Meaning = 'alive' | 'expired' | 'complete' | 'retry' | 'gone' | 'refused'
export type PullStatus = {
  meaning: Meaning
  code: number
  description: string
  /** Number of requested messages that will not be delivered, if the server reports it. */
  missing?: number
  /** Whether the next message did not fit into the rest of the request. */
  isTooLarge: boolean
  /** Consumer sequence of the last message before this status. */
  delivered?: number
  /** Where to answer flow control. */
  answerTo?: string
}

/**
 * The consumer is pinned to another client (ADR-42). A request without a pin waits until that
 * client is gone.
 */
export const OTHER_PINNED = 423

const TOO_LARGE = /exceeds maxbytes/i

const CONFLICTS: [description: RegExp, meaning: Meaning][] = [
  [/consumer deleted/i, 'gone'],
  [/batch completed|interrupted/i, 'complete'],
  [TOO_LARGE, 'complete'],
  [/leadership change|server shutdown|exceeded maxwaiting/i, 'retry'],
]

/**
 * Reads the status of a frame; undefined if it has none.
 *
 * @param requested messages of each pull request. If none of them is delivered because the next
 *   message is too large, another request would not help.
 */
export function readStatus(frame: Frame, requested?: number): PullStatus | undefined {
  const [line = '', ...lines] = frame.headers.toString('latin1').split('\r\n')
  const match = /^NATS\/1\.0 (\d{3}) ?(.*)$/.exec(line)
  if (!match) return undefined

  const fields = new Map(lines.map((field) => field.split(/: */, 2) as [string, string]))
  const count = (name: string) => (fields.has(name) ? Number(fields.get(name)) || 0 : undefined)
  const code = Number(match[1])
  const description = match[2]!.trim()
  const missing = count('Nats-Pending-Messages')
  const isTooLarge = TOO_LARGE.test(description)
  const isStuck = isTooLarge && missing === requested

  return {
    code,
    description,
    meaning: isStuck ? 'refused' : classifyStatus(code, description),
    missing,
    isTooLarge,
    delivered: count('Nats-Last-Consumer'),
    answerTo: frame.reply || fields.get('Nats-Consumer-Stalled'),
  }
}

function classifyStatus(code: number, description: string): Meaning {
  if (code === 100) return 'alive'
  if (code === 404 || code === 408) return 'expired'
  if (code === OTHER_PINNED) return 'complete'
  // No responders: the consumer has no leader.
  if (code === 503) return 'retry'
  if (code === 409) {
    return CONFLICTS.find(([pattern]) => pattern.test(description))?.[1] ?? 'refused'
  }

  return 'refused'
}
