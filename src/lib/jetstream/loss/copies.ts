import type {JetStreamApi} from '../api.ts'
import {type StreamConfig, type StreamInfo, type StreamSource, streamSubjects} from '../streams.ts'
import {MAX_SUBJECTS} from './limits.ts'
import {atMost, type Loss, NO_LOSS} from './loss.ts'
import {estimateArrival, type Publication} from './publication.ts'
import {listTransforms, SOURCE_HEADER_BYTES} from './routes.ts'
import {applyTransform} from './transform.ts'

/** A stream that another one copies from, and the API of its account and domain. */
export type Origin = {origin: StreamInfo; originApi: JetStreamApi}

const hasLimit = ({max_msgs, max_bytes, max_msgs_per_subject}: StreamConfig): boolean =>
  [max_msgs, max_bytes, max_msgs_per_subject].some((limit) => Number(limit) > 0)

/**
 * The messages that the limits of a stream delete when it copies those of a new source.
 *
 * @param target the stream with its new configuration
 * @param sources the new ones with this origin
 */
export async function estimateCopies(
  api: JetStreamApi,
  target: StreamInfo,
  sources: StreamSource[],
  {origin, originApi}: Origin,
): Promise<Loss> {
  if (target.state.messages === 0 || origin.state.messages === 0 || !hasLimit(target.config)) return NO_LOSS
  const {name} = origin.config
  const {messages, bytes, num_subjects: subjects = 0} = origin.state
  const counts = subjects > MAX_SUBJECTS ? [{name: '>', messages}] : await streamSubjects(originApi, name)
  const size = Math.ceil(Number(bytes) / Number(messages)) + SOURCE_HEADER_BYTES

  const copies: Publication[] = []
  for (const count of counts) {
    for (const transform of sources.flatMap(listTransforms)) {
      const copied = applyTransform(transform, count.name)
      if (copied === undefined) continue
      const own = target.config.subject_transform
      const subject = (own && applyTransform(own, copied)) ?? copied
      copies.push({subject, messages: Number(count.messages), size})
    }
  }

  const {loss} = await estimateArrival(api, target, copies)
  return atMost(loss.messages, `older messages for those of ${name}`)
}
