import {ifFound, ifPermitted, type JetStreamApi} from '../../../core/jetstream/api.ts'
import {type ConsumerConfig, consumerInfo, listFilters} from '../../../core/jetstream/consumers.ts'
import {checkPosition} from '../../../core/jetstream/read/check-sequence.ts'
import {findSequence} from '../../../core/jetstream/read/find-sequence.ts'
import {canSearchByTime} from '../../../core/jetstream/read/find-time.ts'
import {stateIfPermitted} from '../../../core/jetstream/read/method.ts'
import {parseMicroseconds} from '../../../core/jetstream/read/position.ts'
import {isWhole} from '../../../core/jetstream/read/start.ts'

type Warn = (text: string) => void

/**
 * Checks the value of --deliver against the end of the stream.
 *
 * @throws as checkPosition
 */
export async function checkStart(
  api: JetStreamApi,
  stream: string,
  {opt_start_seq: sequence}: ConsumerConfig,
  warn: Warn,
): Promise<void> {
  if (sequence === undefined) return
  const state = await ifFound(stateIfPermitted(api, stream))
  checkPosition({sequence, flag: '--deliver'}, {stream, last: state?.lastSequence}, warn)
}

/** Replaces the start time of a new consumer with a sequence, where the server would not find it. */
export async function correctStart(
  api: JetStreamApi,
  stream: string,
  config: ConsumerConfig,
  warn: Warn,
): Promise<ConsumerConfig> {
  const {opt_start_time: start = '', ...rest} = config
  const time = parseMicroseconds(start)
  const filters = listFilters(config)
  if (time === undefined || (await canSearchByTime(api, filters))) return config

  const state = await ifFound(stateIfPermitted(api, stream))
  if (!state || state.messages === 0) return config
  // In a memory stream of 2.10, a single message is found for any time.
  if (isWhole(state) && state.messages > 1 && filters.length <= 1) return config

  const name = config.name || config.durable_name
  const existing = name ? await ifPermitted(ifFound(consumerInfo(api, stream, name))) : undefined
  if (existing?.config.deliver_policy === 'by_start_time') return config

  const sequence = await findSequence(api, stream, {time}, warn)
  warn(
    `The consumer starts at sequence ${sequence}, the first from ${start} on: given the time, the server could start at another message`,
  )
  return {...rest, deliver_policy: 'by_start_sequence', opt_start_seq: sequence}
}
