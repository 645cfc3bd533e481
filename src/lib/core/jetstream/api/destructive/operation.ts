import type {Integer} from '#core/base/integers.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import type {ConsumerConfig} from '../consumers.ts'
import type {StreamConfig} from '../streams.ts'
import type {Loss} from './loss.ts'

/** The configurations before and after a change. `recreate` deletes, and creates again. */
export type Transition<Config> =
  | {action: 'create'; before?: undefined; after: Config}
  | {action: 'update' | 'recreate'; before: Config; after: Config}
  | {action: 'delete'; before: Config; after?: undefined}

export type StreamOperation = {
  kind: 'stream'
  stream: string
  consumer?: undefined
} & Transition<StreamConfig>

export type ConsumerOperation = {
  kind: 'consumer'
  stream: string
  consumer: string
} & Transition<ConsumerConfig>

/** Without a sequence, the consumer continues after its last acknowledged message. */
export type ConsumerReset = {
  kind: 'consumer'
  stream: string
  consumer: string
  action: 'reset'
  sequence?: Integer
}

/** A change of a stream or consumer, after which the server can remove something. */
export type Operation = StreamOperation | ConsumerOperation | ConsumerReset

type Subject = {action: string; consumer?: string}

/** Describes what an operation deletes: `deletes 5 messages`, `2 consumers lose their position`. */
export function describeLoss(
  operation: Subject,
  {messages, estimated, positions, later = 0, isDelayed}: Loss,
): string[] {
  const parts: string[] = []
  if (messages > 0) {
    const deleted = estimated
      ? `${estimated}, at most ${formatNumber(messages)}`
      : counted(messages, 'message')
    parts.push(`deletes ${deleted}${isDelayed ? ', but not at once' : ''}`)
  }

  if (positions > 0) parts.push(describePositions(operation, positions))
  if (later > 0) {
    parts.push(`the stream then deletes messages without interest, at most ${formatNumber(later)}`)
  }

  return parts
}

function describePositions({consumer, action}: Subject, positions: number): string {
  if (consumer !== undefined) {
    return action === 'update' ? 'it is deleted when inactive' : 'its position is lost'
  }
  const consumers = counted(positions, 'consumer')
  if (action === 'update') return `deletes up to ${consumers} when inactive`
  if (action === 'delete') return `deletes ${consumers}`
  return `${consumers} ${positions === 1 ? 'loses its' : 'lose their'} position`
}
