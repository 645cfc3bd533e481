import {MissingArgument, NotFoundError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {parseCount} from '#core/base/units.ts'
import {Args, Flags} from '#core/flags/flags.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import type {JetStreamApi} from './api.ts'
import {ifOnline} from './api-error.ts'
import {checkName, isSystemStream} from './name.ts'

export type PickOptions = {
  /** Whether a list may be offered if no name is given. */
  select?: boolean
  /** Offer the streams of buckets and object stores, too. */
  all?: boolean
  /** Check whether the given name exists. */
  mustExist?: boolean
}

/** The flag `--all` of commands that ask for confirmation. */
export const pickFromAllFlag = Flags.boolean({
  char: 'a',
  summary: 'Include the streams of buckets and object stores in the prompt',
})

/**
 * Options for commands that ask for confirmation. A name is looked up first, so that the user is
 * not asked about something that does not exist. With --force there is no prompt and, except in a
 * dry run, no lookup: the request for the change reports an unknown name.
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
 * Returns the given stream, or else one selected from a list.
 *
 * @throws UsageError if there is neither a name nor a terminal; ApiError if the stream does not
 *   exist
 */
export async function pickStream(
  api: JetStreamApi,
  name?: string,
  options: PickOptions = {},
): Promise<string> {
  const list = async () => {
    const {items} = await api.list<string>('STREAM.NAMES', 'streams')
    return options.all ? items : items.filter((item) => !isSystemStream(item))
  }
  return (await checkOrPromptForName('stream', name, options, 'STREAM.INFO', api, list)).name
}

/** Like `pickStream`, for a consumer of a stream. */
export const pickConsumer = async (
  api: JetStreamApi,
  stream: string,
  name?: string,
  options?: PickOptions,
) => (await findConsumer(api, stream, name, options)).name

type Found = {
  name: string
  /** Set if `mustExist` has caused a request for information, and that was answered. */
  infoResponse?: Json
}

/** Like `pickConsumer`, but also returns the information if that was requested. */
export function findConsumer(
  api: JetStreamApi,
  stream: string,
  name?: string,
  options: PickOptions = {},
) {
  const list = async () => (await api.list<string>(`CONSUMER.NAMES.${stream}`, 'consumers')).items
  return checkOrPromptForName('consumer', name, options, `CONSUMER.INFO.${stream}`, api, list)
}

/** @param infoSubject the subject of the request for information, without the name */
async function checkOrPromptForName(
  kind: 'stream' | 'consumer',
  name: string | undefined,
  {select = true, mustExist}: PickOptions,
  infoSubject: string,
  api: JetStreamApi,
  listNames: () => Promise<string[]>,
): Promise<Found> {
  if (name) {
    checkName(kind, name)
    if (!mustExist) return {name}
    // Offline streams and consumers can be deleted.
    const infoResponse = await api.ifPermitted((api) =>
      ifOnline(api.request(`${infoSubject}.${name}`)),
    )
    return {name, infoResponse}
  }

  if (!select || !canAsk()) {
    throw new MissingArgument(
      `missing argument ${kind.toUpperCase()}`,
      `pass a ${kind} name; \`nats ${kind} ls\` lists them`,
    )
  }

  const names = (await listNames()).sort()
  if (names.length === 0) throw new NotFoundError(`there are no ${kind}s`)
  const {pickName} = await import('#core/output/prompt/ask.ts')
  return {name: await pickName(`Select a ${kind === 'stream' ? 'Stream' : 'Consumer'}`, names)}
}

/**
 * Prompts for the sequence of a message.
 *
 * @param flagOrArgument what a script has to pass instead
 */
export async function askSequence(question: string, flagOrArgument: string): Promise<Integer> {
  const {askText} = await import('#core/output/prompt/ask.ts')
  const check = (text: string) => (parseCount(text) ? undefined : 'enter a sequence, starting at 1')
  return parseCount(await askText(question, flagOrArgument, '', check))!
}

export const allStreamsFlag = Flags.boolean({
  char: 'a',
  summary: 'Include the streams of key-value buckets and object stores',
})

export const noSelect = Flags.boolean({summary: 'Do not prompt for a name that is omitted'})

export const streamArg = Args.string({description: 'Stream name; prompts in a terminal if omitted'})

export const consumerArgs = {
  stream: streamArg,
  consumer: Args.string({description: 'Consumer name; prompts in a terminal if omitted'}),
}
