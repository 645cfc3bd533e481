import {type Integer, integerOrZero} from '#core/base/integers.ts'
import {isObject, type Json} from '#core/base/json.ts'
import {joinWithAnd} from '#core/base/text.ts'
import {type ConsumerConfig, isPush, listFilters} from '#core/jetstream/api/consumers.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {withoutSetMarks} from '#core/jetstream/config/set-marks.ts'
import {matcher} from '#core/message/subject.ts'
import {shortList} from '#core/output/human.ts'
import type {ArchivedConsumer, ArchivedMessage} from '../archive/format.ts'

export type ConsumerChoice = {withConsumers: boolean; isCopy: boolean}

/** The consumers of a backup as they are restored, and what the user has to know about that. */
export function chooseConsumers(
  saved: ArchivedConsumer[],
  stream: StreamConfig,
  {withConsumers, isCopy}: ConsumerChoice,
): {consumers: ArchivedConsumer[]; notes: string[]} {
  if (!withConsumers) return {consumers: [], notes: []}

  // The consumers with which servers feed mirrors and sources are push consumers, too.
  const live = isCopy ? saved.filter(({config}) => isPush(config as ConsumerConfig)) : []
  const kept = saved.filter((consumer) => !live.includes(consumer))
  const misfits = kept.filter(({config}) => !fitsReplicas(config as ConsumerConfig, stream))
  const consumers = kept.map((one) => {
    const fitting = misfits.includes(one) ? {...one.config, num_replicas: 0} : one.config
    const config = isCopy ? withoutSetMarks(fitting) : fitting
    return config === one.config ? one : {...one, config}
  })

  const notes: string[] = []
  if (live.length > 0) {
    notes.push(
      `push consumers are left out of the copy, because they would deliver to live subscribers and streams: ${listNames(live)}`,
    )
  }
  if (misfits.length > 0) {
    notes.push(
      `these consumers get the same number of replicas as the stream: ${listNames(misfits)}`,
    )
  }
  return {consumers, notes}
}

const listNames = (consumers: ArchivedConsumer[]): string =>
  joinWithAnd(shortList(consumers.map(({name}) => name)))

function fitsReplicas({num_replicas: own = 0}: ConsumerConfig, stream: StreamConfig): boolean {
  const replicas = stream.num_replicas || 1
  const isFree = (stream.retention ?? 'limits') === 'limits'
  return own === 0 || own === replicas || (isFree && own < replicas)
}

/** What a consumer of a backup knows about the messages. */
export class SavedPosition {
  readonly selects: (subject: string) => boolean
  readonly canGiveUp: boolean
  private readonly delivered: Integer
  private readonly pending: Json
  private readonly redelivered: Json

  constructor({config, state}: ArchivedConsumer) {
    const read = (name: string): Json => (isObject(state[name]) ? state[name] : {})
    this.selects = matcher(listFilters(config as ConsumerConfig))
    this.canGiveUp = Number(config.max_deliver) > 0
    this.delivered = integerOrZero(read('delivered').stream_seq)
    this.pending = read('pending')
    this.redelivered = read('redelivered')
  }

  /** Whether the message is neither waiting, nor pending, nor known to have failed. */
  isDone({sequence}: ArchivedMessage): boolean {
    const key = String(sequence)
    return sequence <= this.delivered && !(key in this.pending) && !(key in this.redelivered)
  }
}
