import type {Decoder} from '../bodies/decoder.ts'
import {compileCondition} from '../bodies/filter.ts'
import {decodeFlags} from '../bodies/flags.ts'
import {NotFoundError, UsageError} from '../errors.ts'
import {confirmation, duration, Flags, type Given, repeatable, sequenceArg, text} from '../flags.ts'
import type {Integer} from '../integers.ts'
import type {JetStreamApi} from '../jetstream/api.ts'
import {checkName} from '../jetstream/name.ts'
import {nearLimits} from '../jetstream/stream-health.ts'
import type {StreamInfo} from '../jetstream/streams.ts'
import {checkSubject, matcher} from '../message/subject.ts'
import {counted} from '../output/human.ts'
import {findStores, type Letter, readLetters, type Warn} from './letters.ts'
import {type Found, isStored, readMessages} from './messages.ts'
import {countEach} from './problems.ts'
import {recordOf} from './record.ts'

/** Filters of all commands that select dead letters. */
export const filterFlags = {
  subject: repeatable('SUBJECT', 'Only messages on this subject (wildcards allowed)'),
  expression: text(
    'EXPRESSION',
    'Only dead letters for which this expression is true, for example: cause == "terminated" and data contains "acme"',
  ),
  since: duration({summary: 'Only messages that a consumer gave up on in this time: 2h'}),
  ...decodeFlags,
  decode: text('FORMAT', 'Format of the bodies, for --expression "decoded.total > 100": json, msgpack, …'),
  store: text('STREAM', 'Stream that keeps the dead letters, if there are several'),
}

export const selectionFlags = {
  stream: text('STREAM', 'Only messages of this stream'),
  consumer: text('CONSUMER', 'Only messages that this consumer gave up on'),
  ...filterFlags,
}

/** Flags of commands that change something. */
export const changeFlags = {
  all: Flags.boolean({summary: 'Select all dead letters'}),
  ...confirmation,
}

export const idArg = sequenceArg({
  multiple: true,
  description: 'IDs of dead letters, as `nats dead-letters ls` shows them',
})

export type Selection = Given<typeof selectionFlags> & {id?: Integer[]}

/** An unset shell variable instead of an ID must not select everything. @throws UsageError without a filter */
export function needSelection({id, stream, consumer, subject, expression, since, all}: Selection & {all?: boolean}) {
  if (all || [id, stream, consumer, subject, expression, since].some((filter) => filter !== undefined)) return
  throw new UsageError('no dead letters selected', 'pass their IDs, a filter such as --stream, or --all')
}

export type Selected = {
  /** The streams with dead letters. */
  stores: StreamInfo[]
  /** All dead letters. */
  all: Letter[]
  /** Returns the selected dead letters with their messages. */
  read(): AsyncGenerator<Found>
}

/**
 * Checks filters before anything is requested.
 *
 * @param decoder for `decoded` in the expression
 * @returns a function that finds the dead letters. It throws a NotFoundError for an unknown id.
 * @throws UsageError for an invalid filter
 */
export function selector(
  {id: ids = [], stream, consumer, subject, expression, since, store}: Selection,
  decoder: Decoder | undefined,
  warn: Warn,
) {
  if (stream !== undefined) checkName('stream', stream)
  if (consumer !== undefined) checkName('consumer', consumer)
  const matches = messageFilter({subject, expression}, decoder, warn)

  return async (api: JetStreamApi): Promise<Selected> => {
    const stores = await findStores(api, store, warn)
    if (ids.length > 0 && stores.length > 1)
      throw new UsageError(
        `IDs are not unique, because ${stores.length} streams keep dead letters`,
        `select one with --store: ${stores.map(({config}) => config.name).join(', ')}`,
      )
    for (const info of stores) for (const {evidence} of nearLimits(info)) warn(`${info.config.name} ${evidence}`)
    const all = await readLetters(api, stores, warn)
    const start = since === undefined ? 0 : Date.now() - since
    const letters = (ids.length > 0 ? withIds(all, ids) : all).filter(
      (letter) =>
        (stream === undefined || letter.stream === stream) &&
        (consumer === undefined || letter.consumer === consumer) &&
        Date.parse(letter.given_up) >= start,
    )
    return {stores, all, read: () => readMatching(api, letters, matches, warn)}
  }
}

function withIds(letters: Letter[], ids: Integer[]): Letter[] {
  const wanted = new Set(ids)
  const found = letters.filter(({id}) => wanted.delete(id))
  if (wanted.size === 0) return found
  throw new NotFoundError(`no dead letter has the ID ${[...wanted].join(', ')}`, '`nats dead-letters ls` lists them')
}

async function* readMatching(api: JetStreamApi, letters: Letter[], matches: (found: Found) => boolean, warn: Warn) {
  const unread: string[] = []
  for await (const found of readMessages(api, letters, warn)) {
    if (matches(found)) yield found
    else if (found.problem && isStored(found.problem)) unread.push(found.problem)
  }
  for (const [problem, count] of countEach(unread))
    warn(`Omitted ${counted(count, 'dead letter')}, because the message cannot be read now: ${problem}`)
}

/** The members of a record that an expression can use. */
const MEMBERS = [
  'id',
  'store',
  'stream',
  'consumer',
  'sequence',
  'deliveries',
  'cause',
  'reason',
  'given_up',
  'domain',
  'stored',
  'problem',
  'subject',
  'headers',
  'data',
  'encoding',
  'size',
  'time',
]

/** Creates the filter of --subject and --expression. */
function messageFilter(
  {subject, expression}: Selection,
  decoder: Decoder | undefined,
  warn: Warn,
): (found: Found) => boolean {
  for (const one of subject ?? []) checkSubject(one, '--subject', {wildcards: true})
  const isOnSubject = subject && matcher(subject)
  const holds = expression === undefined ? undefined : compileCondition(expression, MEMBERS, decoder, warn)

  return (found) => {
    const message = found.message?.message
    if (isOnSubject && !(message && isOnSubject(message.subject))) return false
    if (!holds) return true
    const isMatch = (decoded?: () => unknown) =>
      holds({
        // Empty objects, so that expressions can use fields of missing headers and of bodies that were not decoded.
        headers: {},
        ...recordOf(found),
        get decoded() {
          return decoded?.() ?? {}
        },
      })
    return message && decoder ? decoder.matches(message, isMatch) : isMatch()
  }
}
