import type {NatsConnection} from '@nats-io/nats-core'
import {CliError, ExitCode, isDenied, NotFoundError} from '#core/base/errors.ts'
import {didYouMean} from '#core/base/flag-words.ts'
import {isObject, tryJson} from '#core/base/json.ts'
import {quote, shellLine} from '#core/base/text.ts'
import {IncompleteAnswer, MIN_SILENCE_MS, Requester} from '#core/message/requester.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {collectAnswers, noSystemAccount, type Servers} from '#core/system-api/servers.ts'
import type {AccountClaims, Claims} from '../jwt/claims.ts'
import {type ReadJwt, signJwt} from '../jwt/jwt.ts'
import {kindOfKey} from '../jwt/nkeys.ts'
import {type Account, listAccountSigners, readOutsideJwt, signerAmong} from '../store/store.ts'

/*
 * Requests to servers in operator mode over the system account. Servers with the NATS resolver
 * (`resolver: {type: full}`) store accounts. Those with a memory resolver only accept changes of
 * accounts that are in use, until they restart.
 */

/** The servers to ask, by name, and how long (ms) to wait for them. */
export type Audience = {nc: NatsConnection; names: string[]; timeout: number}

// The outcome of a push or deletion on one server.
export type Update = {server: string; ok: boolean; message: string}

/**
 * Sends a request to all servers.
 *
 * @param wait `all` waits for every server. `some` waits only a moment after the last response,
 *   because some servers may not respond. `first` does so too, and also stops at the first response
 *   with content.
 * @returns undefined if no server supports the request
 */
async function requestFromServers(
  {nc, names, timeout}: Audience,
  subject: string,
  body = '',
  wait: 'all' | 'some' | 'first' = 'all',
) {
  const gap = wait === 'all' ? undefined : MIN_SILENCE_MS
  const options = {replies: names.length, untilEmpty: false, timeout, gap}
  const responses: string[] = []
  try {
    const replies = new Requester(nc).request({subject, data: Buffer.from(body)}, options)
    for await (const {message} of replies) {
      responses.push(Buffer.from(message.data).toString())
      if (wait === 'first' && message.data.length > 0) break
    }
  } catch (error) {
    if (!(error instanceof IncompleteAnswer)) throw error
    if (error.exitCode === ExitCode.NoResponders) return undefined
  }

  return responses
}

export async function serverNames(servers: Servers): Promise<string[]> {
  const {answers, faults} = await collectAnswers(servers, {kind: 'STATSZ'})
  return [
    ...answers.map(({server}) => server.name),
    ...faults.map(({server = 'a server'}) => server),
  ].sort()
}

/**
 * Sends an account to the servers. A server that does not respond gets a failed update. So does one
 * that only caches accounts and skipped this one, unless another server has accepted it.
 */
export async function push(audience: Audience, jwt: string, publicKey: string): Promise<Update[]> {
  const responses = await requestFromServers(
    audience,
    `$SYS.REQ.ACCOUNT.${publicKey}.CLAIMS.UPDATE`,
    jwt,
  )
  if (!responses) throw noSystemAccount()

  const updates = responses.map(readUpdate)
  const silent = audience.names.filter((name) => !updates.some(({server}) => server === name))
  const isStored = updates.some(({ok, message}) => ok && message !== CACHE_SKIPPED)
  return [
    ...updates.map((update) =>
      isStored || update.message !== CACHE_SKIPPED
        ? update
        : {...update, ok: false, message: ONLY_CACHES},
    ),
    ...silent.map((server) => ({server, ok: false, message: 'no response'})),
  ]
}

/**
 * The response of a server with `type: cache` for an account that it does not use. It requests the
 * account from other servers when needed.
 */
const CACHE_SKIPPED = 'jwt update cache skipped'
const ONLY_CACHES =
  'it only caches accounts, and no server stores them; one needs resolver: {type: full}'

function readUpdate(text: string): Update {
  const {server, data, error} = fitToModel(tryJson(text), {
    server: {name: ''},
    data: {code: 0, message: ''},
    error: {description: ''},
  })

  // The response of a memory resolver for an unused account.
  const isUnknown = data.message === 'jwt update skipped'
  const ok = error.description === '' && data.code === 200 && !isUnknown
  const why = isUnknown ? 'it has a memory resolver and does not know the account' : data.message
  return {server: server.name, ok, message: error.description || why}
}

/** @throws CliError unless all servers have removed the account */
export async function removeFromServers(audience: Audience, {claims, operator}: Account) {
  const signer = signerAmong(listAccountSigners(operator), `operator ${operator.name}`)
  // `signJwt` fills in `iss`.
  const request = {iss: '', sub: signer.getPublicKey(), nats: {accounts: [claims.sub]}}
  // Servers 2.15.4 and later refuse a deletion that is older than their version of the account.
  const earliestIssue = Math.max(
    await findLatestIssue(audience, claims.sub),
    Number(claims.iat ?? 0),
  )
  const jwt = signJwt(request as unknown as Claims, signer, {earliest: earliestIssue})
  const responses = await requestFromServers(audience, '$SYS.REQ.CLAIMS.DELETE', jwt)
  if (!responses) throw notStored()

  const updates = responses.map(readUpdate)
  const failures = audience.names.flatMap((name) => {
    const {ok = false, message = 'no response'} = updates.find(({server}) => server === name) ?? {}
    return ok ? [] : `${name}: ${message}`
  })
  if (failures.length === 0) return

  // Servers refuse a deletion that is dated too early with "it must be re-issued".
  const advice = failures.some((failure) => failure.includes('re-issued'))
    ? 'the servers have a newer version; reading its time needs the permission for $SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP'
    : 'the resolver needs allow_delete: true'
  throw new CliError(`the account was not removed on ${failures.join('; ')}`, {
    exitCode: failures.length < audience.names.length ? ExitCode.Partial : ExitCode.Failed,
    hint: `the store is unchanged; ${advice}`,
  })
}

export type ResolvedAccount = ReadJwt<AccountClaims> & {
  /** The servers use this version, but none of them stores accounts. */
  isInMemory?: true
}

/**
 * An account on the servers: undefined if they lack it. `memory` means that no server stores
 * accounts, and that none has shown this one.
 */
export type VersionOnServers = ResolvedAccount | undefined | 'memory'

/** In seconds; 0 without a version. */
export const getIssueTime = (stored: VersionOnServers): number =>
  stored === 'memory' ? 0 : Number(stored?.claims.iat ?? 0)

export async function lookUp(audience: Audience, key: string): Promise<VersionOnServers> {
  const responses = await requestFromServers(
    audience,
    `$SYS.REQ.ACCOUNT.${key}.CLAIMS.LOOKUP`,
    '',
    'first',
  )
  if (!responses) return (await listVersionsInUse(audience, key))[0] ?? 'memory'
  const jwt = responses.find(Boolean)
  return jwt ? readOutsideJwt<AccountClaims>(jwt, `account ${key}`, 'account') : undefined
}

/**
 * The versions of an account on all servers, the newest first. They differ if a server has missed a
 * push. The list is empty if no server has the account, or the user may not read it.
 */
export async function listVersions(audience: Audience, key: string): Promise<ResolvedAccount[]> {
  const asking = requestFromServers(audience, `$SYS.REQ.ACCOUNT.${key}.CLAIMS.LOOKUP`, '', 'some')
  const responses = await asking.catch(noneIfDenied)
  return responses ? toVersions(responses, key) : listVersionsInUse(audience, key)
}

/** A memory resolver has no request for accounts, but a server shows those that it has loaded. */
async function listVersionsInUse(audience: Audience, key: string): Promise<ResolvedAccount[]> {
  const asking = requestFromServers(audience, `$SYS.REQ.ACCOUNT.${key}.INFO`, '', 'some')
  const responses = (await asking.catch(noneIfDenied)) ?? []
  const jwts = responses.map((text) => fitToModel(tryJson(text), {data: {jwt: ''}}).data.jwt)
  return toVersions(jwts, key).map((version) => ({...version, isInMemory: true}))
}

function noneIfDenied(error: Error): string[] {
  if (isDenied(error)) return []
  throw error
}

const toVersions = (jwts: string[], key: string): ResolvedAccount[] =>
  [...new Set(jwts.filter(Boolean))]
    .map((jwt) => readOutsideJwt<AccountClaims>(jwt, `account ${key}`))
    .sort((a, b) => getIssueTime(b) - getIssueTime(a))

/** The command that saves a version in the store. A memory resolver finds no account by its name. */
export const suggestPull = ({name, claims}: Account, {isInMemory}: ResolvedAccount): string =>
  shellLine`nats auth account pull ${isInMemory ? claims.sub : name} --save`

/** The time (s) of the newest version of an account on any server; 0 if none is known. */
export const findLatestIssue = async (audience: Audience, key: string): Promise<number> =>
  getIssueTime((await listVersions(audience, key))[0])

/** Finds an account on the servers by name or public key. */
export async function query(audience: Audience, wanted: string): Promise<ResolvedAccount> {
  const isKey = kindOfKey(wanted) === 'account'
  const keys = isKey ? [wanted] : await listKeys(audience)
  if (!keys) throw notStored()
  const names = []

  for (const key of keys) {
    const found = await lookUp(audience, key)
    if (found === 'memory') throw notStored()
    if (found && (isKey || found.claims.name === wanted)) return found
    if (found) names.push(found.claims.name ?? key)
  }

  const hint = names.length > 0 ? `they have ${names.sort().join(', ')}` : undefined
  throw new NotFoundError(
    `the servers have no account ${quote(wanted)}`,
    didYouMean(wanted, names) ?? hint,
  )
}

/**
 * The accounts that the servers store, apart from those with these public keys.
 *
 * @returns undefined if the user may not list them
 */
export async function listAccountsOnlyOnServers(audience: Audience, excludedKeys: string[]) {
  // This is null if the request is denied, and undefined if no server stores accounts.
  const keys = await listKeys(audience).catch((error) => {
    if (!isDenied(error)) throw error
    return null
  })
  if (keys === null) return undefined

  const others: {name?: string; public_key: string}[] = []
  for (const key of keys ?? []) {
    if (excludedKeys.includes(key)) continue
    const found = await lookUp(audience, key)
    others.push({name: found === 'memory' ? undefined : found?.claims.name, public_key: key})
  }
  return others
}

/** @returns undefined if no server stores accounts */
async function listKeys(audience: Audience): Promise<string[] | undefined> {
  const responses = await requestFromServers(audience, '$SYS.REQ.CLAIMS.LIST')
  if (!responses) return undefined

  const keys = responses
    .map((text) => tryJson(text))
    .flatMap((response) =>
      isObject(response) && Array.isArray(response.data) ? response.data : [],
    )
  return [...new Set(keys.filter((key) => typeof key === 'string'))]
}

const notStored = () =>
  new CliError('no server stores accounts', {
    exitCode: ExitCode.NoResponders,
    hint: 'configure the NATS resolver: resolver: {type: full}; a memory resolver shows only an account that is in use, by its public key',
  })
