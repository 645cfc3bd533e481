// The type of all advice, and the advice about consumers that redeliver or are blocked.
// test/commands/consumer/advice.long.test.ts follows each advised command with real workers.
import {maxOfList} from '#core/base/integers.ts'
import {appendFlags, shellLine} from '#core/base/text.ts'
import {formatNanoseconds} from '#core/base/units.ts'
import type {ConsumerConfig, ConsumerInfo} from '../api/consumers.ts'
import {countRedeliveries, type Deliveries, isAcknowledging} from './consumer.ts'

/** One thing that can end a problem. */
export type Advice = {
  /** What the commands do and cost, in whole sentences. Without commands: what a person has to do. */
  text: string
  /** Each as a list of words without `nats`. */
  commands?: string[][]
}

/** @param text without names or figures, so that it is printed once for similar findings */
export const advise = (text: string, ...commands: string[][]): Advice =>
  commands.length > 0 ? {text, commands} : {text}

/** Creates the words of a command. */
export const adviceCommand = (topic: string, verb: string, names: string[], ...flags: string[]) =>
  appendFlags([topic, verb, ...names], flags)

/** @param flags connection flags for each command */
export const formatCommands = (commands: string[][], flags: string[] = []): string =>
  commands.map((words) => shellLine`nats ${[...flags, ...words]}`).join(' && ')

const editCommand = (stream: string, {name}: {name: string}, ...flags: string[]) =>
  adviceCommand('consumer', 'edit', [stream, name], ...flags)

type ConsumerState = Deliveries & Pick<ConsumerInfo, 'name' | 'num_waiting' | 'ts'>

/** The default ack wait of the server, in milliseconds. */
const DEFAULT_ACK_WAIT_MS = 30_000

export const LIMIT_BUFFERS_ADVICE: Advice = {
  text: 'if clients buffer more than they finish within the ack wait, a lower --max-pending helps, but limits the throughput; `nats consumer watch` measures the value',
}

/** Whether clients work, hold several messages, and get some again. Only a watch can tell why. */
export const mayBufferTooMuch = (info: ConsumerState): boolean =>
  countRedeliveries(info) > 1 && isAcknowledging(info)

/** The flags for an ack wait in milliseconds. A backoff replaces the ack wait, so it is raised. */
function toWaitFlags({backoff}: ConsumerConfig, milliseconds: number): string[] {
  const wait = milliseconds * 1e6
  if (!backoff?.length) return ['--wait', formatNanoseconds(wait)]

  const longest = maxOfList([2 * wait, ...backoff.map(Number)])
  const range = `--backoff-min ${formatNanoseconds(wait)} --backoff-max ${formatNanoseconds(longest)}`
  return `--backoff linear ${range} --backoff-steps ${backoff.length}`.split(' ')
}

/** For redeliveries that may be timeouts, if nothing was measured. */
export function adviseOnTimeouts(stream: string, info: ConsumerState): Advice {
  if (mayBufferTooMuch(info)) return LIMIT_BUFFERS_ADVICE
  // A guess: four times the present ack wait, and at least the default.
  const wait = Math.max(DEFAULT_ACK_WAIT_MS, Math.ceil((4 * Number(info.config.ack_wait)) / 1e6))
  return advise(
    'This helps if clients need more time for a message. Redeliveries then come later.',
    editCommand(stream, info, ...toWaitFlags(info.config, wait)),
  )
}

/**
 * For a consumer that has reached max ack pending.
 *
 * @param allowed the highest limit that its stream allows
 */
export function adviseOnLimit(stream: string, info: ConsumerState, allowed: number): Advice {
  if (mayBufferTooMuch(info)) return LIMIT_BUFFERS_ADVICE
  if (!isAcknowledging(info) || countRedeliveries(info) > 0) {
    return {text: 'fix or restart its clients: they get the messages again after the ack wait'}
  }

  // A client that buffers also has a request waiting, so only many requests mean idle clients.
  // The higher limit allows one more message for each of these requests.
  const limit = Number(info.config.max_ack_pending)
  const waiting = Number(info.num_waiting ?? 0)
  const cost = describeHigherLimit(info.config)
  const higher = Math.min(limit + waiting, allowed)
  const hasIdleClients = waiting >= Math.max(2, limit / 2)
  if (!hasIdleClients || higher <= limit) {
    return {
      text: `make the clients faster: more clients get nothing at max ack pending, and ${cost}`,
    }
  }
  return advise(
    `The waiting clients then get messages, but ${cost}.`,
    editCommand(stream, info, '--max-pending', String(higher)),
  )
}

export const describeHigherLimit = ({max_ack_pending: limit}: ConsumerConfig): string =>
  limit === 1
    ? 'a higher limit gives up the order of processing'
    : 'with a higher limit, clients that buffer can miss the ack wait'

/** What `consumer watch` has measured. An answer is an acknowledgement of any kind. */
export type LateAnswers = {
  /** The longest time (ms) that an answer has taken. */
  slowest: number
  /** Whether `slowest` is only a lower bound, because its delivery was before the watch. */
  isMinimum: boolean
  /** Only if the workers were busy: the most messages that they held, and their answers per ms. */
  load?: {held: number; rate: number}
}

/**
 * A longer ack wait helps with slow jobs. Workers that buffer messages also get a lower max ack
 * pending, which is still high enough for their present rate.
 */
export function adviseOnLateAnswers(
  info: ConsumerInfo,
  {slowest, isMinimum, load}: LateAnswers,
): Advice {
  const {config, stream_name: stream} = info
  // A lower limit does not take back what workers hold, so the wait must also be enough for that.
  const timeForHeld = load ? load.held / load.rate : 0
  const flags = toWaitFlags(config, roundUp(2 * Math.max(slowest, timeForHeld)))
  const setting = config.backoff?.length ? 'backoff' : 'ack wait'
  // `limit` is the number of messages that the workers finish in the time of the slowest answer. If
  // they hold over twice as many, they buffer.
  const limit = load && Math.ceil(load.rate * slowest)
  const hasBuffers = limit && limit < load.held / 2
  if (hasBuffers) {
    const text = `Limit the messages that workers hold, raise the ${setting}, and restart the workers to empty their buffers. Retries then come later, and the limit caps the throughput: raise it with the traffic`
    return advise(text, editCommand(stream, info, '--max-pending', String(limit), ...flags))
  }
  if (isMinimum && !load) {
    return {text: `Watch for longer, to measure the ${setting} that the workers need`}
  }
  const buffers = load ? 'If workers buffer messages, let them fetch fewer. ' : ''
  return advise(
    `${buffers}Raise the ${setting}. Retries then come later`,
    editCommand(stream, info, ...flags),
  )
}

/** Rounds milliseconds up to a wait that a person would choose. */
function roundUp(milliseconds: number): number {
  const unit = [60_000, 10_000].find((step) => milliseconds > 5 * step) ?? 1000
  return Math.ceil(milliseconds / unit) * unit
}
