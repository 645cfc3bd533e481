import {NotFoundError, UsageError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import type {Decoder} from '#core/codecs/decoder.ts'
import {decodeFlags} from '#core/codecs/flags.ts'
import {ageFlag} from '#core/flags/age.ts'
import {
  confirmationFlags,
  Flags,
  type FlagValues,
  repeatable,
  sequenceArg,
  textFlag,
} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import type {LeaderInfo} from '#core/jetstream/api/streams.ts'
import {nearLimits} from '#core/jetstream/health/stream.ts'
import {counted, serverClock} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {createLetterFilter, type LetterFilter} from './filter.ts'
import {findStores, type Letter, readLetters} from './letters.ts'
import {type LetterWithMessage, mayBeStored, readMessages} from './messages.ts'
import {countEach} from './problems.ts'

/** Filters of all commands that select dead letters. */
const filterFlags = {
  subject: repeatable('SUBJECT', 'Only messages on this subject (wildcards allowed)', {
    isOneSubject: true,
  }),
  expression: textFlag(
    'EXPRESSION',
    'Only dead letters for which this expression is true, for example: cause == "terminated" and data contains "acme"',
  ),
  since: ageFlag({
    summary: 'Only messages that a consumer gave up on within this duration, such as 2h',
  }),
  ...decodeFlags,
  decode: textFlag(
    'FORMAT',
    'Format of the bodies, for --expression "decoded.total > 100": json, msgpack, …',
  ),
  store: textFlag('STREAM', 'Stream that keeps the dead letters, if there are several'),
}

export const selectionFlags = {
  stream: textFlag('STREAM', 'Only messages of this stream'),
  consumer: textFlag('CONSUMER', 'Only messages that this consumer gave up on'),
  ...filterFlags,
}

/** Flags of commands that change something. */
export const letterChangeFlags = {
  all: Flags.boolean({summary: 'Select all dead letters'}),
  ...confirmationFlags,
}

export const idArg = sequenceArg({
  multiple: true,
  description: 'IDs of dead letters, as `nats dead-letters ls` shows them',
})

export type LetterSelection = FlagValues<typeof selectionFlags> & {id?: Integer[]}

/**
 * An unset shell variable instead of an ID must not select everything.
 *
 * @throws UsageError without a filter
 */
export function checkHasSelection({
  id,
  stream,
  consumer,
  subject,
  expression,
  since,
  all,
}: LetterSelection & {all?: boolean}) {
  if (
    all ||
    [id, stream, consumer, subject, expression, since].some((filter) => filter !== undefined)
  ) {
    return
  }
  throw new UsageError(
    'no dead letters selected',
    'pass their IDs, a filter such as --stream, or --all',
  )
}

export type Selected = {
  /** The streams with dead letters. */
  stores: LeaderInfo[]
  /** All dead letters, including those that are not selected. */
  all: Letter[]
  /** Returns the selected dead letters with their messages. */
  read(): AsyncGenerator<LetterWithMessage>
}

/**
 * Checks filters before anything is requested.
 *
 * @param decoder for `decoded` in the expression
 * @param isStrict for commands that delete: reading fails if the expression does, or names a field
 *   that no message has
 * @returns a function that finds the dead letters. It throws a NotFoundError for an unknown id.
 * @throws UsageError for an invalid filter
 */
export function createLetterSelector(
  {id: ids = [], stream, consumer, subject, expression, since, store}: LetterSelection,
  decoder: Decoder | undefined,
  reporter: Reporter,
  {isStrict = false} = {},
) {
  if (stream !== undefined) checkName('stream', stream)
  if (consumer !== undefined) checkName('consumer', consumer)
  const filter = createLetterFilter({subjects: subject, expression, decoder, reporter, isStrict})

  return async (api: JetStreamApi): Promise<Selected> => {
    const stores = await findStores(api, store, reporter)
    if (ids.length > 0 && stores.length > 1) {
      throw new UsageError(
        `IDs are not unique, because ${stores.length} streams keep dead letters`,
        `select one with --store: ${stores.map(({config}) => config.name).join(', ')}`,
      )
    }

    for (const info of stores) {
      for (const {evidence} of nearLimits(info)) reporter.inform(`${info.config.name} ${evidence}`)
    }

    const all = await readLetters(api, stores, reporter)
    const now = serverClock(stores[0])
    const earliest = since === undefined ? 0 : now - since
    const letters = (ids.length > 0 ? withIds(all, ids) : all).filter(
      (letter) =>
        (stream === undefined || letter.stream === stream) &&
        (consumer === undefined || letter.consumer === consumer) &&
        Date.parse(letter.given_up) >= earliest,
    )
    return {stores, all, read: () => readMatching(api, letters, filter, now, reporter)}
  }
}

function withIds(letters: Letter[], ids: Integer[]): Letter[] {
  const unseenIds = new Set(ids)
  const found = letters.filter(({id}) => unseenIds.delete(id))
  if (unseenIds.size === 0) return found
  throw new NotFoundError(
    `no dead letter has the ID ${[...unseenIds].join(', ')}`,
    'to list the IDs, run `nats dead-letters ls`',
  )
}

async function* readMatching(
  api: JetStreamApi,
  letters: Letter[],
  filter: LetterFilter,
  now: number,
  reporter: Reporter,
) {
  const unread: string[] = []
  for await (const found of readMessages(api, letters, reporter)) {
    if (filter.matches(found, now)) yield found
    else if (found.problem && mayBeStored(found.problem)) unread.push(found.problem)
  }

  for (const [problem, count] of countEach(unread)) {
    reporter.inform(
      `Omitted ${counted(count, 'dead letter')}, because the message cannot be read now: ${problem}`,
    )
  }

  filter.finish()
}

/** The headings in the help of `dead-letters drop` and `replay`. */
export const selectionGroups = {
  'Choosing dead letters': ['stream', 'consumer', 'subject', 'expression', 'since', 'all', 'store'],
  'Making the change': ['to', 'messages', 'force', 'dry-run'],
  'Decoding bodies': ['decode', 'schema', 'import-path', 'emit-defaults'],
}
