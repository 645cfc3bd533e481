import {CliError, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {bytes, counted} from '#core/output/human.ts'
import type {JetStreamApi} from '../api/api.ts'
import {isNotFound, isOffline, isTemporary, isUnreachable} from '../api/api-error.ts'
import type {Announcement} from '../api/destructive/announcement.ts'
import {deleteStream} from '../api/destructive/requests.ts'
import type {Need} from '../api/permissions.ts'
import {
  infoFromAnyReplica,
  isFromLeader,
  type StreamConfig,
  type StreamInfo,
  streamNames,
} from '../api/streams.ts'

/** Short, because a stream without a leader never responds, and can be deleted nevertheless. */
const MAX_WAIT_MS = 1000

/** ` with 34 messages (12 KiB)`; empty if the state of the stream is unknown. */
export function describeStreamContent(info: StreamInfo | undefined): string {
  if (!info) return ''
  const doubt = isFromLeader(info) ? '' : '; no leader, so there may be more'
  return ` with ${counted(info.state.messages, 'message')} (${bytes(info.state.bytes)}${doubt})`
}

/**
 * A stream that is to be deleted. `info` is missing if it cannot be reached, or if the user may not
 * see it. `content` follows its name in a preview or question.
 *
 * @param need with `safetyCheck` or `optional`, --minimal-requests omits the request
 * @throws ApiError (3) if it does not exist
 */
export async function inspectForRemoval(
  api: JetStreamApi,
  name: string,
  need: Need = 'safetyCheck',
): Promise<{info?: StreamInfo; content: string; isDown?: boolean}> {
  try {
    const info = await infoFromAnyReplica(
      api.with({need}),
      name,
      Math.min(api.timeout, MAX_WAIT_MS),
    )
    return {info, content: describeStreamContent(info)}
  } catch (error) {
    if (isNotFound(error) && !(await isNameReserved(api, name))) throw error
    // No other error may prevent the deletion. The stream is down if it is offline, does not
    // respond, or has a temporary error such as a missing leader.
    if (!isUnreachable(error) && !isTemporary(error)) return {content: ''}
    const status = isOffline(error) ? 'offline' : 'offline or slow'
    return {content: ` (${status}, content unknown)`, isDown: true}
  }
}

/** After a failed restore, a cluster of 2.10 keeps the name of a stream that no server has. */
async function isNameReserved(api: JetStreamApi, name: string): Promise<boolean> {
  const server = api.connection.info
  // A single server that answers the API itself has no such names.
  if (server?.jetstream && !server.cluster && !api.isForeign) return false
  const names = await ifSuccessful(api.optional((api) => streamNames(api)))
  return names?.includes(name) ?? false
}

/**
 * For the dry run of a deletion, after the stream or consumer was looked up: true if the server has
 * answered that request, if only with "offline". `unknown` if it was refused, omitted or
 * unanswered.
 */
export function existsOrUnknown(api: JetStreamApi, stream: string, consumer?: string) {
  const subject = consumer ? `CONSUMER.INFO.${stream}.${consumer}` : `STREAM.INFO.${stream}`
  return api.permissions.hasAnswered(`${api.prefix}.${subject}`) || ('unknown' as const)
}

/**
 * Deletes a stream with all its messages.
 *
 * @param shown the stream as the user saw it before the question
 * @returns the stream as it was deleted, if its state is known
 * @throws ApiError (3) if it does not exist; as checkAsShown
 */
export async function removeStream(
  api: JetStreamApi,
  name: string,
  shown: StreamInfo | undefined,
  announcement: Announcement,
): Promise<StreamInfo | undefined> {
  // What the user saw must be checked even with --minimal-requests. Without `shown`, the state is
  // only read to be reported.
  const {info} = await inspectForRemoval(api, name, shown ? 'ifPermitted' : 'optional')
  if (shown && info) checkAsShown(shown, info)
  await deleteStream(api, name, announcement)
  return info
}

/** @throws CliError (8) if a stream was replaced, or is no longer empty, since the user saw it */
export function checkAsShown(shown: StreamInfo, info: StreamInfo): void {
  checkSame(shown, info)
  if (shown.state.messages === 0 && info.state.messages > 0) {
    throw new CliError('it received messages meanwhile', {exitCode: ExitCode.Conflict})
  }
}

/** @throws CliError (8) if a stream or consumer was replaced since the user saw it */
export function checkSame(shown: {created?: string}, info: {created?: string}): void {
  if (info.created !== shown.created) {
    throw new CliError('it was deleted and created again meanwhile', {exitCode: ExitCode.Conflict})
  }
}

/** @throws CliError if a stream never deletes messages, or never purges them */
export function checkDeletable(
  configs: StreamConfig[],
  denied: 'deny_delete' | 'deny_purge' = 'deny_delete',
): void {
  const locked = configs.find((config) => config[denied] || config.sealed)
  if (locked) {
    throw new CliError(
      `stream ${locked.name} does not allow deleting messages: nothing was changed`,
    )
  }
}
