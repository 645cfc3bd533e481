// Finds out the version of the JetStream servers, and refuses what they are too old for. A feature
// is a flag or setting of the user, and its `Requirement` has the version that it needs. A
// `Behaviour` is something that servers do since some version, by its name in server-versions.ts.
//
// A server tells its version only to its own clients. For other servers, the version is inferred
// from the API level (ADR-44) in the account information, which this file therefore requests too.
// The level rises with each series (2.11, 2.12), and sometimes within one.

import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {isObject, type Json} from '#core/base/json.ts'
import {
  type Behaviour,
  findLevelVersion,
  firstVersion,
  inferOldVersion,
  isSameLevel,
  meetsRequirement,
  type Requirement,
  serverHas,
} from '#core/base/server-versions.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {JetStreamApi} from './api.ts'
import type {Need} from './permissions.ts'

export type {Requirement}

/**
 * The version of the servers that answer JetStream requests: with a domain, an API prefix or a
 * mixed cluster it can differ from that of the connected server. If both have the same series and
 * API level, this is the version of the connected server, otherwise the first one with that level.
 *
 * @param need pass `ifPermitted` if a wrong version would delete messages, so that the request is
 *   also sent with --minimal-requests
 * @throws as accountInfo; without access to the account information the connected server's version
 *   counts
 */
export async function jetstreamVersion(
  api: JetStreamApi,
  need: Need = 'optional',
): Promise<string> {
  const connectedVersion = getServerInfo(api.connection).version
  if (isAnsweredByConnected(api)) return connectedVersion

  try {
    const info = await accountInfo(api.with({need}))
    // Servers before 2.11 report no level. Of these, only 2.10 reports `reserved_memory`.
    const version =
      findLevelVersion(info.api?.level ?? 0) ?? inferOldVersion(info.reserved_memory !== undefined)
    return isSameLevel(version, connectedVersion) ? connectedVersion : version
  } catch (error) {
    if (isDenied(error) || (error as CliError).exitCode === ExitCode.NoResponders) {
      return connectedVersion
    }
    throw error
  }
}

/**
 * Whether the connected server certainly answers the API itself. One with a domain may not, because
 * it can pass the requests of an account on to another domain.
 */
export function isAnsweredByConnected({connection, isForeign}: JetStreamApi): boolean {
  const {jetstream, cluster, domain} = (connection.info ?? {}) as Json
  return Boolean(jetstream) && !cluster && !domain && !isForeign
}

/** Whether the servers that answer JetStream requests have a behaviour. */
export async function jetstreamHas(
  api: JetStreamApi,
  behaviour: Behaviour,
  need?: Need,
): Promise<boolean> {
  return serverHas(await jetstreamVersion(api, need), behaviour)
}

/**
 * Refuses features that the JetStream servers lack, because old servers silently drop unknown
 * fields.
 *
 * @throws CliError naming each feature and the version it needs; as jetstreamVersion
 */
export async function checkFeatures(api: JetStreamApi, requirements: Requirement[]): Promise<void> {
  if (requirements.length > 0) checkFeaturesOfVersion(await jetstreamVersion(api), requirements)
}

/**
 * Refuses a request that older servers do not know, and would not respond to.
 *
 * @param action `evacuating a stream`
 * @throws CliError; as jetstreamVersion
 */
export async function requireBehaviour(
  api: JetStreamApi,
  action: string,
  behaviour: Behaviour,
): Promise<void> {
  requireBehaviourOfVersion(await jetstreamVersion(api), action, behaviour)
}

/** As requireBehaviour, for a known version. */
export function requireBehaviourOfVersion(
  serverVersion: string,
  action: string,
  behaviour: Behaviour,
): void {
  if (serverHas(serverVersion, behaviour)) return
  throw new CliError(
    `${action} needs nats-server ${firstVersion(behaviour)}; the server has version ${formatVersion(serverVersion)}`,
    {
      hint: 'update the servers; nothing was changed',
    },
  )
}

/** As checkFeatures, for a known version. */
export function checkFeaturesOfVersion(serverVersion: string, requirements: Requirement[]): void {
  const tooNew = listMissingFeatures(serverVersion, requirements)
  if (tooNew.length === 0) return

  throw new CliError(
    `the server, version ${formatVersion(serverVersion)}, is too old for: ${tooNew.join(', ')}`,
    {
      hint: 'the required version is in parentheses; upgrade the server, or omit these features',
    },
  )
}

/** Omits a final `.0`, because an inferred `2.10.0` stands for any version of that series. */
const formatVersion = (version: string): string => version.replace(/\.0$/, '')

/**
 * The features that a server version lacks, with the version they need: `--compression (2.10.0)`.
 */
export const listMissingFeatures = (serverVersion: string, requirements: Requirement[]): string[] =>
  requirements
    .filter((requirement) => !meetsRequirement(serverVersion, requirement))
    .map(({what, version}) => `${what} (${version})`)

/**
 * The features that a server silently dropped, although its version should have them.
 *
 * @param requested what the configuration that was sent needs
 * @param returned what the configuration that the server returned needs
 */
export const listDroppedFeatures = (requested: Requirement[], returned: Requirement[]): string[] =>
  requested.map(({what}) => what).filter((what) => !returned.some((other) => other.what === what))

/** Limits of an account or tier. -1 is no limit, and so is 0, except for memory and storage. */
type Limits = {
  max_memory?: Integer
  max_storage?: Integer
  max_streams?: Integer
  max_consumers?: Integer
  max_ack_pending?: Integer
  memory_max_stream_bytes?: Integer
  storage_max_stream_bytes?: Integer
  max_bytes_required?: boolean
}

/** Usage and limits of the account or a tier. */
export type Usage = {
  memory?: Integer
  storage?: Integer
  reserved_memory?: Integer
  reserved_storage?: Integer
  streams?: Integer
  consumers?: Integer
  limits?: Limits | null
}

export type AccountInfo = Json &
  Usage & {
    domain?: string
    tiers?: {[name: string]: Usage} | null
    api?: {level?: number; total?: Integer; errors?: Integer; inflight?: Integer}
  }

/**
 * JetStream usage and limits of the account.
 *
 * @throws ApiError if JetStream is disabled for it
 */
export async function accountInfo(api: JetStreamApi): Promise<AccountInfo> {
  const {type: _, ...info} = await api.request('INFO')
  return info as AccountInfo
}

/** The tiers of an account by name, which is the number of replicas: `R1`, `R3`. */
export const listTiers = ({tiers}: AccountInfo): [string, Usage][] =>
  Object.entries(isObject(tiers) ? tiers : {}).filter(([, usage]) => isObject(usage)) as [
    string,
    Usage,
  ][]
