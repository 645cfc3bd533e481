import {type CliError, ExitCode, isDenied} from '../../base/errors.ts'
import {getLink} from '../../wire/link.ts'
import type {Delivered} from '../../wire/receiver.ts'
import type {Frame} from '../../wire/scanner.ts'
import {type JetStreamApi, readDomain} from '../api.ts'
import {getDirect, toReceived} from './direct-message.ts'
import {getMessage, type MessageQuery} from './get.ts'

/** A message that was read with a get, in the form of a received one. */
export type Fetched = {frame: Frame; delivered: Delivered}

/** Gets single messages of one stream. */
export type Getter = {
  /** Undefined if there is no such message. */
  get(query: MessageQuery): Promise<Fetched | undefined>
  /** Whether any replica may respond, which can lack the newest messages. */
  isDirect: boolean
  /** How many bytes of responses suit the link now. */
  window(): number
}

/**
 * Finds a way in which this user may get messages: from the leader, or else with direct gets
 * (ADR-31).
 *
 * @returns undefined if there is none
 */
export async function openGetter(api: JetStreamApi, stream: string): Promise<Getter | undefined> {
  const fromLeader = async (query: MessageQuery) => {
    const stored = await getMessage(api, stream, query)
    if (!stored) return undefined
    const [frame, delivered] = toReceived(stored)
    return {frame, delivered}
  }
  const fromReplica = (query: MessageQuery) => getDirect(api, stream, query)
  const window = () => getLink(api.connection).receiveWindow
  const first = {seq: 1, next_by_subj: '>'}

  try {
    await fromLeader(first)
    return {get: fromLeader, isDirect: false, window}
  } catch (error) {
    if (!isForbidden(api, error)) throw error
  }

  try {
    await fromReplica(first)
    return {get: fromReplica, isDirect: true, window}
  } catch (error) {
    // Nothing responds if the stream does not allow direct gets.
    if (isDenied(error) || hasNoResponders(error)) return undefined
    throw error
  }
}

/**
 * Whether a request failed because the user lacks the permission, or another account does not
 * export its subject.
 */
export function isForbidden(api: JetStreamApi, error: unknown): boolean {
  const isImported = api.isForeign && readDomain(api.prefix) === undefined
  return isDenied(error) || (isImported && hasNoResponders(error))
}

const hasNoResponders = (error: unknown): boolean =>
  (error as CliError).exitCode === ExitCode.NoResponders
