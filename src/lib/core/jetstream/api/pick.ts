import {describeError, MissingArgument, NotFoundError} from '../../base/errors.ts'
import type {Integer} from '../../base/integers.ts'
import type {Json} from '../../base/json.ts'
import {parseCount} from '../../base/units.ts'
import {Args, Flags} from '../../flags/flags.ts'
import {askText, pickName, pickOtherName} from '../../output/prompt/ask.ts'
import {shouldAsk} from '../../output/prompt/questions.ts'
import {printHint} from '../../output/stdout.ts'
import {isNotFound, isOffline, type JetStreamApi} from './api.ts'
import {checkName, isName, isSystemStream} from './name.ts'

export type PickOptions = {
  /** Whether a list may be offered. */
  select?: boolean
  /** Offer the streams of buckets and object stores, too. */
  all?: boolean
  /** Check whether the given name exists, even without a list. */
  mustExist?: boolean
  /** The consumer argument, for the hint that stream and consumer are swapped. */
  consumer?: string
}

/** The flag `--all` of commands that ask for confirmation. */
export const offerAll = Flags.boolean({
  char: 'a',
  summary: 'Also offer the streams of buckets and object stores in the list to choose from',
})

/**
 * Options for commands that ask for confirmation, or report what they would do. A missing stream is
 * reported first.
 */
export const pickOptions = (flags: {
  all?: boolean
  force?: boolean
  'dry-run'?: boolean
}): PickOptions => ({
  all: flags.all,
  select: !flags.force,
  mustExist: !flags.force || flags['dry-run'],
})

/**
 * Returns the given stream, or one selected from a list. In a terminal, the list is also offered if
 * the given stream does not exist.
 *
 * @throws UsageError if there is neither a name nor a terminal; ApiError if the stream does not
 *   exist
 */
export const pickStream = async (
  api: JetStreamApi,
  name?: string,
  options?: PickOptions,
): Promise<string> => (await findStream(api, name, options)).name

/** Like `pickStream`, for a consumer of a stream. */
export const pickConsumer = async (
  api: JetStreamApi,
  stream: string,
  name?: string,
  options?: PickOptions,
) => (await findConsumer(api, stream, name, options)).name

type Found = {
  name: string
  /** The response to the request for information, if that was necessary to find it. */
  answer?: Json
}

export function findStream(
  api: JetStreamApi,
  name?: string,
  options: PickOptions = {},
): Promise<Found> {
  return find('stream', name, options, `STREAM.INFO`, api, async () => {
    const {items} = await api.list<string>('STREAM.NAMES', 'streams')
    return options.all ? items : items.filter((item) => !isSystemStream(item))
  })
}

export function findConsumer(
  api: JetStreamApi,
  stream: string,
  name?: string,
  options: PickOptions = {},
) {
  const list = async () => (await api.list<string>(`CONSUMER.NAMES.${stream}`, 'consumers')).items
  return find('consumer', name, options, `CONSUMER.INFO.${stream}`, api, list)
}

async function find(
  kind: 'stream' | 'consumer',
  name: string | undefined,
  {select = true, mustExist, consumer}: PickOptions,
  infoSubject: string,
  api: JetStreamApi,
  list: () => Promise<string[]>,
): Promise<Found> {
  const canAsk = select && shouldAsk(name ? 'optional' : 'required')
  const title = kind === 'stream' ? 'Stream' : 'Consumer'
  if (name) {
    checkName(kind, name)
    if (!canAsk && !mustExist) return {name}
    try {
      const asking = mustExist ? api : api.asOptional
      return {
        name,
        answer: await asking.ifPermitted((api) => api.request(`${infoSubject}.${name}`)),
      }
    } catch (error) {
      // Offline streams and consumers can be deleted.
      if (isOffline(error)) return {name}
      if (!canAsk || !isNotFound(error)) throw error

      const names = (await list()).sort()
      if (names.length === 0) throw error
      await showHint(api, error, name, consumer)
      const question = `${title} ${name} was not found. Select a ${title}`
      const other = await pickOtherName(question, name, names)
      if (other === undefined) throw error
      return {name: other}
    }
  }

  if (!canAsk) {
    throw new MissingArgument(
      `missing argument ${kind.toUpperCase()}`,
      `pass a ${kind} name; \`nats ${kind} ls\` lists them`,
    )
  }

  const names = (await list()).sort()
  if (names.length === 0) throw new NotFoundError(`there are no ${kind}s`)
  return {name: await pickName(`Select a ${title}`, names)}
}

/** Prints the hint that a script gets for a name that was not found. */
async function showHint(api: JetStreamApi, error: unknown, name: string, consumer = '') {
  // A script fails at the request for the consumer, whose error has both names.
  const withConsumer =
    isName(consumer) &&
    (await api.asOptional.request(`CONSUMER.INFO.${name}.${consumer}`).catch((other) => other))
  const failure = isNotFound(withConsumer) ? withConsumer : error

  await api.addHint?.(failure)
  const {hint} = describeError(failure)
  if (hint) await printHint(hint)
}

/**
 * Prompts for the sequence of a message.
 *
 * @param answer the flag or argument that replaces the prompt
 */
export async function askSequence(question: string, answer: string): Promise<Integer> {
  const check = (text: string) => (parseCount(text) ? undefined : 'enter a sequence, starting at 1')
  return parseCount(await askText(question, answer, '', check))!
}

export const all = Flags.boolean({
  char: 'a',
  summary: 'Include the streams of key-value buckets and object stores',
})

export const noSelect = Flags.boolean({summary: 'Do not prompt for a stream if it is not found'})

export const streamArg = Args.string({description: 'Stream name; prompts in a terminal if omitted'})

export const consumerArgs = {
  stream: streamArg,
  consumer: Args.string({description: 'Consumer name; prompts in a terminal if omitted'}),
}

type Test<T, V> = (item: T, value: V) => boolean

/** The filters of a find command, which must all match. With `invert`, each filter is inverted. */
export class Criteria<T> {
  private readonly tests: ((item: T) => boolean)[] = []
  private readonly invert: boolean

  constructor(invert = false) {
    this.invert = invert
  }

  /**
   * @param flag the value of the flag; undefined and false add no filter
   * @param test gets an item and the value of the flag
   * @param inverted if it is not the opposite of `test`
   */
  add<V>(
    flag: V | undefined | false,
    test: Test<T, V>,
    inverted: Test<T, V> = (item, value) => !test(item, value),
  ): void {
    if (flag === undefined || flag === false) return
    const chosen = this.invert ? inverted : test
    this.tests.push((item) => chosen(item, flag))
  }

  /** At most `limit`; inverted, at least `limit`. */
  atMost(limit: number | undefined, count: (item: T) => number): void {
    this.add(
      limit,
      (item, limit) => count(item) <= limit,
      (item, limit) => count(item) >= limit,
    )
  }

  /** More than 0 but less than `limit`; inverted, more than `limit`. 0 adds no filter. */
  someBelow(limit: number | undefined, count: (item: T) => Integer): void {
    this.add(
      limit || undefined,
      (item, limit) => count(item) > 0 && count(item) < limit,
      (item, limit) => count(item) > limit,
    )
  }

  readonly hold = (item: T): boolean => this.tests.every((test) => test(item))
}
