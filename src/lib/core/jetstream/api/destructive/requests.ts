// All requests after which a server can remove something. No other file may contain their subjects.
// Each function takes an `Announcement`, the proof that the user was told of the loss. Its `check`
// throws if it was made for another stream. All other errors are those of `JetStreamApi.request`.

import {type Integer, integerOrZero} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import type {JetStreamApi} from '../api.ts'
import {type ConsumerConfig, type ConsumerInfo, readConsumer} from '../consumers.ts'
import {findRealName, nameForSubjects} from '../mapped-stream.ts'
import type {StreamConfig} from '../streams.ts'
import {ALL_STREAMS, type Announcement} from './announcement.ts'
import type {PurgedCount} from './purged-count.ts'

/**
 * A new mirror or source can empty a work queue. Commands use `createStream`, which checks the
 * configuration.
 */
export function sendNewStream(
  api: JetStreamApi,
  config: StreamConfig,
  announcement: Announcement,
): Promise<Json> {
  announcement.check(config.name)
  return api.request(`STREAM.CREATE.${config.name}`, config)
}

/** Commands use `updateStream`, which checks the configuration. */
export function sendStreamUpdate(
  api: JetStreamApi,
  config: StreamConfig,
  announcement: Announcement,
): Promise<Json> {
  announcement.check(config.name)
  return api.request(`STREAM.UPDATE.${config.name}`, config)
}

/** The response has the subject to send the archive to. */
export function beginRestore(
  api: JetStreamApi,
  {config, state}: {config: StreamConfig; state: Json},
  announcement: Announcement,
): Promise<Json> {
  announcement.check(config.name)
  return api.request(`STREAM.RESTORE.${config.name}`, {config, state})
}

export function deleteStream(
  api: JetStreamApi,
  stream: string,
  announcement: Announcement,
  timeout?: number,
): Promise<Json> {
  announcement.check(stream)
  return api.request(`STREAM.DELETE.${stream}`, undefined, timeout)
}

/** The messages to purge: those on a subject, below a sequence, or except the newest ones. */
export type PurgeSelection = {filter?: string; seq?: Integer; keep?: Integer}

/**
 * @param options.canRepeat whether to send the request again if no response arrives
 * @returns the number of deleted messages
 */
export async function purgeStream(
  api: JetStreamApi,
  stream: string,
  selection: PurgeSelection,
  announcement: Announcement,
  {timeout, canRepeat}: {timeout?: number; canRepeat?: boolean} = {},
): Promise<PurgedCount> {
  announcement.check(stream)
  // No message is below sequence 1, but the server treats 0 and 1 as no limit and would delete
  // everything.
  if (selection.seq !== undefined && selection.seq <= 1) return 0
  const {purged} = await api.request(`STREAM.PURGE.${stream}`, selection, timeout, canRepeat)
  return purged === undefined ? undefined : integerOrZero(purged)
}

/** @param message.no_erase do not overwrite the message on the disk, which is faster */
export async function deleteMessage(
  api: JetStreamApi,
  stream: string,
  message: {seq: Integer; no_erase?: boolean},
  announcement: Announcement,
): Promise<void> {
  announcement.check(stream)
  await api.request(`STREAM.MSG.DELETE.${stream}`, message)
}

export async function removeReplica(
  api: JetStreamApi,
  stream: string,
  peer: string,
  announcement: Announcement,
): Promise<void> {
  announcement.check(stream)
  await api.request(`STREAM.PEER.REMOVE.${stream}`, {peer})
}

/** Begins to copy a replica to another server, and then to remove it. */
export async function evacuateStream(
  api: JetStreamApi,
  stream: string,
  peer: string,
  announcement: Announcement,
): Promise<void> {
  announcement.check(stream)
  await api.request(`STREAM.PEER.EVACUATE.${stream}`, {peer})
}

export async function evacuateConsumer(
  api: JetStreamApi,
  {stream, consumer, peer}: {stream: string; consumer: string; peer: string},
  announcement: Announcement,
): Promise<void> {
  announcement.check(stream)
  await api.request(`CONSUMER.PEER.EVACUATE.${stream}.${consumer}`, {peer})
}

/** Returns to the previous configuration, including its retention policy. */
export async function cancelMove(
  api: JetStreamApi,
  stream: string,
  announcement: Announcement,
): Promise<void> {
  announcement.check(stream)
  await api.request(`STREAM.CANCEL_MOVE.${stream}`)
}

/**
 * Creates or updates a consumer. Commands use `putConsumer`, which checks the configuration.
 *
 * @param action `create` fails if a different consumer has the name, and `update` if none has it
 *   (server 2.10 or newer)
 */
export async function sendConsumer(
  api: JetStreamApi,
  stream: string,
  config: ConsumerConfig & {name: string},
  announcement: Announcement,
  action?: 'create' | 'update',
): Promise<ConsumerInfo> {
  announcement.check(stream)
  // With the filter in the subject of the request, the server can check permissions.
  const filter = config.filter_subject ? `.${config.filter_subject}` : ''
  const send = async (streamInSubject: string, streamInBody: string) => {
    const subject = `CONSUMER.CREATE.${streamInSubject}.${config.name}${filter}`
    return readConsumer(await api.request(subject, {stream_name: streamInBody, config, action}))
  }

  try {
    return await send(stream, stream)
  } catch (error) {
    // The account may map the name in the subject to another stream. The body is not mapped, and
    // needs the real name.
    const realName = await findRealName(api, stream, error)
    if (realName === undefined) throw error
    return send(nameForSubjects(api, stream, realName), realName)
  }
}

/** @param sequence of the next message; by default the one after the last acknowledged message */
export async function resetConsumer(
  api: JetStreamApi,
  {stream, consumer, sequence}: {stream: string; consumer: string; sequence?: Integer},
  announcement: Announcement,
): Promise<ConsumerInfo & {reset_seq?: Integer}> {
  announcement.check(stream)
  const payload = sequence ? {seq: sequence} : undefined
  return readConsumer(await api.request(`CONSUMER.RESET.${stream}.${consumer}`, payload))
}

export function deleteConsumer(
  api: JetStreamApi,
  stream: string,
  consumer: string,
  announcement: Announcement,
  timeout?: number,
): Promise<Json> {
  announcement.check(stream)
  return api.request(`CONSUMER.DELETE.${stream}.${consumer}`, undefined, timeout)
}

/** Removes a server from the JetStream cluster, with its replicas. Needs the system account. */
export async function removeServer(
  api: JetStreamApi,
  {name, peer: peerId}: {name: string; peer: string},
  announcement: Announcement,
): Promise<void> {
  announcement.check(ALL_STREAMS)
  await api.request('SERVER.REMOVE', {peer: name, peer_id: peerId})
}

/** Also drops replicas that no other server can take. Needs the system account. */
export async function evacuateServer(
  api: JetStreamApi,
  {name, peer: peerId}: {name: string; peer: string},
  announcement: Announcement,
): Promise<void> {
  announcement.check(ALL_STREAMS)
  await api.request('SERVER.EVACUATE', {peer: name, peer_id: peerId})
}

/** Deletes all streams of an account. Needs the system account. */
export async function purgeAccount(
  api: JetStreamApi,
  account: string,
  announcement: Announcement,
): Promise<void> {
  announcement.check(ALL_STREAMS)
  await api.request(`ACCOUNT.PURGE.${account}`)
}
