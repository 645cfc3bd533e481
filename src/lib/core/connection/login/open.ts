import type {Auth} from '@nats-io/nats-core'
import type {Server} from '#core/wire/server.ts'
import type {Settings} from '../settings/settings.ts'
import {chooseLogin, type Login} from './auth.ts'
import {openTextSecrets} from './secrets.ts'

export type OpenLogin = {
  /** The credentials of the last attempt. */
  login: Login
  /** Reads the current secrets, and signs the nonce of a server. */
  authenticate(nonce?: string): Auth
  /** Derives the key from the seed, which the build caches. This makes `authenticate` faster. */
  prepareKey(): void
}

/**
 * Checks the credentials for each server.
 *
 * @throws UsageError if a secret cannot be read, or is damaged
 */
export async function openLogins(settings: Settings): Promise<Map<Server, OpenLogin>> {
  const readSettings = await openTextSecrets(settings)
  const logins = new Map<Server, OpenLogin>()
  for (const server of settings.server.value) {
    logins.set(server, await openLogin(readSettings, server))
  }
  return logins
}

async function openLogin(readSettings: () => Settings, server: Server): Promise<OpenLogin> {
  const settings = readSettings()
  const first = chooseLogin(settings, server)
  const sign =
    first.key || settings.seed
      ? await (await import('./credentials.ts')).signer(first, settings)
      : undefined

  const authenticate = (nonce?: string) => {
    const login = chooseLogin(readSettings(), server)
    const signed = sign?.(nonce) as {jwt?: string} | undefined
    opened.login = {...login, jwt: signed?.jwt}

    // Several kinds may be sent together, as with multiAuthenticator of nats.js.
    // A JWT needs no nkey, which a server with nkey users would prefer to the password.
    const {user, password: pass, token: auth_token} = login
    const omitted = pass !== undefined && login.key?.kind !== 'nkey' ? {nkey: undefined} : {}
    return {user, pass, auth_token, ...signed, ...omitted} as Auth
  }
  const prepareKey = () => {
    try {
      sign?.('unused')
    } catch {
      // `authenticate` reads the secrets again, and reports their errors.
    }
  }
  const opened: OpenLogin = {login: first, authenticate, prepareKey}
  return opened
}
