import {hash} from 'node:crypto'
import {type Integer, parseInteger} from '#core/base/integers.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {listLocalSources, type Routes} from '#core/jetstream/loss/routes.ts'
import {storedToFrame} from '#core/jetstream/read/direct-message.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {encodeHeaders} from '#core/message/headers.ts'
import {type StreamMessage, toStreamMessage} from '#topics/stream/messages.ts'
import {CLOCK_MS, type Letter, messageKey} from '../letters.ts'
import type {LetterWithMessage} from '../messages.ts'
import type {LetterOrigin} from '../origin.ts'
import type {RemovalTarget} from '../remove.ts'
import {copyHeaders, isInstruction} from './headers.ts'

/** A message in a stream, without its content. */
export type OriginalPosition = {
  config: StreamConfig
  sequence: Integer
  subject: string
  /** When it was stored, in milliseconds since the epoch. */
  time: number
  /** The message that the stream has copied, by a mirror or source. */
  source?: {stream: string; sequence: Integer}
}

/** A message that consumers gave up on. */
export type OriginalMessage = OriginalPosition & {
  letters: [Letter, ...Letter[]]
  origin: LetterOrigin
  /** The SHA-256 hash of the body, in base64. */
  digest: string
  /** Bytes of the headers and body, at least. */
  size: number
  /** Bytes of the headers and body of the copy to publish, without the value of its Nats-Msg-Id. */
  copySize: number
  /** The names of headers that instruct the server. */
  instructions: string[]
  /** Where it is in HELD_STREAM, if an earlier replay has taken it out of its stream. */
  held?: RemovalTarget
  /** Set if an earlier replay has published the copy, and the original is gone. */
  isPublished?: boolean
}

/** A letter whose message cannot be read. */
export type Missing = {
  letter: Letter
  problem: string
  /**
   * A late acknowledgement has probably deleted it. But an earlier run may have, too, and a
   * consumer may have processed its copy since.
   */
  mayBePublished?: boolean
}

export const digestBody = (data: Uint8Array): string => hash('sha256', data, 'base64')

/**
 * Reads messages without keeping their bodies. Returns also the letters whose messages cannot be
 * read.
 */
export async function readOriginals(all: AsyncIterable<LetterWithMessage>) {
  const originals = new Map<string, OriginalMessage>()
  const missing: Missing[] = []
  for await (const {letter, origin, message, held, problem} of all) {
    const known = originals.get(messageKey(letter))
    if (!message) {
      missing.push({letter, problem})
    } else if (known) {
      known.letters.push(letter)
    } else {
      originals.set(messageKey(letter), {
        ...describeMessage(origin.config, message),
        letters: [letter],
        origin,
        held,
      })
    }
  }

  return {originals: [...originals.values()], missing}
}

export function describeMessage(config: StreamConfig, stored: StreamMessage) {
  const {headers = [], data} = stored.message
  // The space after the name of a header is optional.
  const headerBytes = (encodeHeaders(headers)?.length ?? 0) - headers.length
  return {
    ...toPosition(config, stored),
    digest: digestBody(data),
    size: headerBytes + data.length,
    copySize: (encodeHeaders(copyHeaders(headers, ''))?.length ?? 0) + data.length,
    instructions: headers.map(([name]) => name).filter(isInstruction),
  }
}

function toPosition(
  config: StreamConfig,
  {message, sequence, time}: StreamMessage,
): OriginalPosition {
  const position = {config, sequence, subject: message.subject, time}
  if (config.mirror) return {...position, source: {stream: config.mirror.name, sequence}}

  // The header begins with the stream and the sequence: `ORDERS 12`. The name of a stream of
  // another account or domain has a suffix here.
  const [, header = ''] = message.headers?.findLast(([name]) => name === 'Nats-Stream-Source') ?? []
  const [stream = '', number = ''] = header.split(' ')
  const sourceSequence = parseInteger(number)
  return sourceSequence === undefined
    ? position
    : {...position, source: {stream, sequence: sourceSequence}}
}

/**
 * Follows a message back through mirrors and sources, as far as those streams still have it.
 *
 * @returns the first position of the message, and the number of steps to it
 */
export async function findFirstPosition(routes: Routes, original: OriginalMessage) {
  let first: OriginalPosition = original
  const visitedStreams = new Set([first.config.name])
  while (first.source && !visitedStreams.has(first.source.stream)) {
    const {stream, sequence: seq} = first.source
    const isLocal = listLocalSources(first.config).some(({name}) => name === stream)
    const config = isLocal ? routes.stream(stream)?.config : undefined
    const answer = config && (await routes.api.ifPermitted((api) => getMessage(api, stream, {seq})))
    if (!config || !answer) break

    // That stream may have been created again.
    const stored = toStreamMessage(...storedToFrame(answer))
    if (
      stored.time > first.time + CLOCK_MS ||
      digestBody(stored.message.data) !== original.digest
    ) {
      break
    }
    first = toPosition(config, stored)
    visitedStreams.add(stream)
  }

  return {first, steps: visitedStreams.size - 1}
}
