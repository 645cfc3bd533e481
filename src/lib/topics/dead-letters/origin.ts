import {CliError} from '#core/base/errors.ts'
import {type JetStreamApi, readDomain} from '#core/jetstream/api/api.ts'
import {accountInfo} from '#core/jetstream/api/requirements.ts'
import {type StreamConfig, streamSettings} from '#core/jetstream/api/streams.ts'
import type {Letter} from './letters.ts'

/** The stream with the message of a letter. */
export type LetterOrigin = {api: JetStreamApi; config: StreamConfig; created?: string}

/** Identifies a stream among those of all domains. */
export const streamKey = (api: JetStreamApi, name: string): string => `${api.prefix} ${name}`

/** The JetStream domain that answers on an API; undefined if it has none. */
export async function findDomain(api: JetStreamApi): Promise<string | undefined> {
  const named = readDomain(api.prefix)
  if (named !== undefined) return named

  const imported = api.isForeign ? await api.ifPermitted(accountInfo) : undefined
  const {domain} = imported ?? (api.connection.info as {domain?: string} | undefined) ?? {}
  return domain || undefined
}

/**
 * Finds the stream of a letter. Reports cross leaf node connections, so it can be in another
 * JetStream domain.
 *
 * @param ours the domain of `api`
 * @throws CliError if that domain cannot be addressed; as streamInfo
 */
export async function findOrigin(
  api: JetStreamApi,
  ours: string | undefined,
  letter: Letter,
): Promise<LetterOrigin> {
  const {stream, domain} = letter
  if (domain === undefined && ours !== undefined) {
    throw new CliError(`on a server without a domain, not in ${ours}`)
  }

  const own = domain === ours ? api : api.with({prefix: `$JS.${domain}.API`})
  const {config, created} = await streamSettings(own, stream)
  return {api: own, config, created}
}
