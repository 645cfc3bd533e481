// When a consumer gives up on a message, the server publishes an advisory. A "letter" is such an
// advisory, and a "store" is a stream that keeps them. A letter has only the position of its
// message in the stream of the consumer, which this folder calls the "origin".

import {CliError, NotFoundError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {tryJson} from '#core/base/json.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {isName} from '#core/jetstream/api/name.ts'
import type {LeaderInfo} from '#core/jetstream/api/streams.ts'
import {deadLetterStreams, readStore} from '#core/jetstream/health/dead-letter-streams.ts'
import {
  DEAD_LETTER_SUBJECTS,
  findStoreDefect,
  LIMIT_REACHED,
} from '#core/jetstream/health/dead-letters.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {fitToModel, integerFields, textFields} from '#core/system-api/conform.ts'
import type {Receiver} from '#core/wire/receiver.ts'

/** The report of a server that a consumer gave up on a message. */
export type Letter = {
  /** The sequence of the report in its stream. */
  id: Integer
  /** The stream with the report. */
  store: string
  stream: string
  consumer: string
  sequence: Integer
  deliveries: Integer
  cause: 'max_deliver' | 'terminated'
  /** The reason that the client gave when it terminated the message. */
  reason?: string
  /** When the consumer gave up. */
  given_up: string
  /** The JetStream domain of the stream, if it has one. */
  domain?: string
}

/** By how much (ms) the clocks of servers may differ. */
export const CLOCK_MS = 1000

/**
 * Finds the streams with dead letters.
 *
 * @param name use only this stream
 * @throws NotFoundError if there is none; CliError if one cannot be reached, or is empty because it
 *   keeps no letters
 */
export async function findStores(
  api: JetStreamApi,
  name: string | undefined,
  reporter: Reporter,
): Promise<LeaderInfo[]> {
  const stores = name === undefined ? await deadLetterStreams(api) : [await readStore(api, name)]
  if (stores.length === 0) {
    throw new NotFoundError('no stream keeps dead letters', 'create one: nats dead-letters setup')
  }

  for (const store of stores) {
    const defect = findStoreDefect(store)
    if (!defect) continue

    const problem = `${store.config.name} does not keep dead letters: ${defect}`
    if (stores.some(({state}) => state.messages > 0)) {
      reporter.inform(problem)
    } else {
      throw new CliError(`stream ${problem}`, {
        hint: 'run `nats dead-letters setup` to see what to change',
      })
    }
  }

  return stores
}

/** Reads all dead letters, store by store, and the oldest of each store first. */
export async function readLetters(
  api: JetStreamApi,
  stores: LeaderInfo[],
  reporter: Reporter,
): Promise<Letter[]> {
  const letters: Letter[] = []
  for (const {config, state} of stores) {
    if (state.messages === 0) continue

    let ignored = 0
    const message: Receiver['message'] = ({subject, body}, {sequence}) => {
      const letter = toLetter(config.name, sequence, subject, body)
      if (letter) letters.push(letter)
      else ignored++
    }

    const slice = {
      stream: config.name,
      subjects: DEAD_LETTER_SUBJECTS,
      start: {sequence: state.first_seq},
    }
    await readSlice(api, {...slice, end: state.last_seq}, {message}, {reporter})
    if (ignored > 0) {
      reporter.inform(`Ignored ${counted(ignored, 'other message')} in ${config.name}`)
    }
  }
  return letters
}

const ADVISORY = {
  ...integerFields('stream_seq', 'deliveries'),
  ...textFields('stream', 'consumer', 'reason', 'timestamp', 'domain'),
}

/** Returns undefined for other messages: every client can publish on these subjects. */
function toLetter(store: string, id: Integer, subject: string, body: Buffer): Letter | undefined {
  const advisory = fitToModel(tryJson(body.toString()), ADVISORY)
  const {stream, consumer, stream_seq: sequence, deliveries, reason, timestamp, domain} = advisory
  if (
    !isName(stream) ||
    !isName(consumer) ||
    !(sequence > 0) ||
    Number.isNaN(Date.parse(timestamp))
  ) {
    return undefined
  }

  return {
    id,
    store,
    stream,
    consumer,
    sequence,
    deliveries,
    cause: subject.startsWith(LIMIT_REACHED) ? 'max_deliver' : 'terminated',
    reason: reason || undefined,
    given_up: timestamp,
    domain: domain || undefined,
  }
}

/** Identifies the message of a letter. Several consumers can give up on the same one. */
export const messageKey = ({domain = '', stream, sequence}: Letter): string =>
  `${domain} ${stream} ${sequence}`
