import {withoutFirstWriteHeaders} from '#core/message/decode-record.ts'
import type {HeaderList} from '#core/message/headers.ts'

/**
 * Headers that a server would obey again: it would delete other messages or the copy, count or
 * schedule something, or refuse the copy. `withoutFirstWriteHeaders` removes the headers of
 * expectations, batches and traces.
 */
const INSTRUCTION = /^Nats-(Rollup|TTL|Incr|Schedule(-.*)?|Marker-Reason|Required-Api-Level)$/i

export const isInstruction = (name: string): boolean => INSTRUCTION.test(name)

/** The headers of a copy. */
export function copyHeaders(headers: HeaderList | undefined, id: string): HeaderList {
  const kept = withoutFirstWriteHeaders(headers)?.filter(
    ([name]) => !isInstruction(name) && !/^Nats-Msg-Id$/i.test(name),
  )
  return [...(kept ?? []), ['Nats-Msg-Id', id]]
}
