import type {Integer} from '#core/base/integers.ts'
import {matcher} from '#core/message/subject.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type ListedConsumer, listFilters, listReachableConsumers} from '../api/consumers.ts'
import {type Loss, lossOfAtMost, mergeLosses, NO_LOSS} from '../api/destructive/loss.ts'
import {isOnline} from '../api/offline.ts'
import type {Listing} from '../api/pages.ts'
import type {LeaderInfo} from '../api/streams.ts'
import {sumMessages} from '../api/subject-list.ts'
import {listSubjectsIfCheap} from '../read/subjects.ts'

// Messages that interest streams and work queues keep only until a server checks them again.

export const NO_INTEREST = 'messages without interest'
export const GIVEN_UP = 'messages that consumers gave up on'

type Shared = {
  subjects?: ReturnType<typeof listSubjectsIfCheap>
  consumers?: Promise<Listing<ListedConsumer>>
  unwanted?: Promise<Loss>
}

/** A plan estimates the changes of all consumers from one `LeaderInfo`, so they share this work. */
const sharedByInfo = new WeakMap<LeaderInfo, Shared>()

function listSubjectsOnce(api: JetStreamApi, info: LeaderInfo) {
  const shared = sharedByInfo.getOrInsert(info, {})
  shared.subjects ??= listSubjectsIfCheap(api, info)
  return shared.subjects
}

export function listConsumersOnce(api: JetStreamApi, info: LeaderInfo) {
  const shared = sharedByInfo.getOrInsert(info, {})
  shared.consumers ??= listReachableConsumers(api, info.config.name)
  return shared.consumers
}

/** The number of messages on some subjects; all messages if there are too many subjects to count. */
export async function countSelected(
  api: JetStreamApi,
  info: LeaderInfo,
  selects: (subject: string) => boolean,
): Promise<Integer> {
  const {messages} = info.state
  const subjects = messages > 0 ? await listSubjectsOnce(api, info) : []
  return subjects ? sumMessages(subjects.filter(({name}) => selects(name))) : messages
}

/**
 * An interest stream can hold messages that no consumer selects, for example from the time when it
 * had another retention. It can then lose all messages when its consumers change.
 */
export function estimateUnwanted(api: JetStreamApi, stream: LeaderInfo): Promise<Loss> {
  const shared = sharedByInfo.getOrInsert(stream, {})
  shared.unwanted ??= findUnwanted(api, stream)
  return shared.unwanted
}

async function findUnwanted(api: JetStreamApi, stream: LeaderInfo): Promise<Loss> {
  const {config, state} = stream
  if (config.retention !== 'interest' || state.messages === 0) return NO_LOSS

  const {items} = await listConsumersOnce(api, stream)
  const filters = items.flatMap((consumer) => listFilters(consumer.config))
  if (filters.includes('>')) return NO_LOSS

  const isWanted = matcher(filters)
  const unwanted = await countSelected(api, stream, (subject) => !isWanted(subject))
  return unwanted > 0 ? lossOfAtMost(state.messages, NO_INTEREST) : NO_LOSS
}

/** A new replica of a consumer does not know which messages failed, and takes them as acknowledged. */
export async function estimateGivenUp(api: JetStreamApi, stream: LeaderInfo): Promise<Loss> {
  const {config, state} = stream
  if (config.retention === 'limits' || state.messages === 0) return NO_LOSS

  const {items, missing} = await listConsumersOnce(api, stream)
  const mayHaveFailed = items
    .filter(isOnline)
    .some(
      ({config: {max_deliver: limit = -1}, delivered}) =>
        limit > 0 && (delivered?.stream_seq ?? 0) >= state.first_seq,
    )
  return mayHaveFailed || missing.length > 0 ? lossOfAtMost(state.messages, GIVEN_UP) : NO_LOSS
}

/** What a stream can lose when it gets a replica on another server. */
export async function estimateMove(api: JetStreamApi, stream: LeaderInfo): Promise<Loss> {
  const losses = [await estimateGivenUp(api, stream), await estimateUnwanted(api, stream)]
  return mergeLosses(losses, stream.state.messages)
}
