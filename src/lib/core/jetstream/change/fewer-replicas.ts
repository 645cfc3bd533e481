import {CliError, ExitCode} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {repeatable} from '#core/flags/flags.ts'
import type {JetStreamApi} from '../api/api.ts'
import {streamServerHas, toStreamSummary} from '../api/stream-state.ts'
import {isFromLeader, type StreamConfig, type StreamInfo} from '../api/streams.ts'

/** For the edits of streams and buckets. */
export const fewerReplicasFlags = {
  'allow-delete': repeatable(
    'STREAM',
    'Lower the replicas of this stream without a leader, although that can delete its only copy',
  ),
}

/** Servers before 2.15 notice only after minutes that a server has crashed. */
const RISK = 'the server may keep the replica that is down, and delete the one that runs'

/** For a file that lowers the replicas of a stream without a leader. Otherwise undefined. */
export function adviseOnFewerReplicas(before: StreamConfig, replicas: unknown): string | undefined {
  if (!(Number(replicas) < Number(before.num_replicas))) return undefined
  const edit = shellLine`nats stream edit ${before.name} --replicas ${Number(replicas) || 1}`
  return `start the missing server first; if it is lost for good, run \`${edit}\`, and remove its peer as \`nats help troubleshooting\` shows`
}

/**
 * @returns a warning if the stream has no leader, and gets fewer replicas from a server before 2.15
 * @throws CliError (8) for that, unless --allow-delete names the stream
 */
export function checkFewerReplicas(
  api: JetStreamApi,
  title: string,
  info: StreamInfo,
  after: StreamConfig,
  flags: {'allow-delete'?: string[]},
): string[] {
  const {name, num_replicas: replicas = 1} = info.config
  if (isFromLeader(info) || (after.num_replicas || 1) >= replicas) return []
  // A request for the version would fail if the cluster has no leader either.
  if (streamServerHas(api, toStreamSummary(info), 'keepsRunningReplica')) return []
  if (flags['allow-delete']?.includes(name)) return [`${title}: ${RISK}`]

  throw new CliError(`${title} has no leader: with fewer replicas, ${RISK}`, {
    exitCode: ExitCode.Conflict,
    hint: `start the missing server first. If it is lost for good, save the messages as "A stream has no leader" in \`nats help troubleshooting\` shows, and add ${shellLine`--allow-delete ${name}`}`,
  })
}
