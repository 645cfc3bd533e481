// To "open" a login is to check its secrets now, and to return functions that read them again for
// each attempt to connect. So a reconnect uses secrets that were renewed meanwhile.
import type {Auth} from '@nats-io/nats-core'
import type {Server} from '#core/wire/server.ts'
import type {Settings} from '../settings/settings.ts'
import {chooseLogin, type Login} from './auth.ts'
import {openTextSecrets} from './secrets.ts'

export type OpenLogin = {
  /** The credentials of the last attempt. `authenticate` updates this. */
  login: Login
  /** Reads the current secrets, and signs the nonce of a server. */
  authenticate(nonce?: string): Auth | Promise<Auth>
  /**
   * Derives the key from the seed ahead of time, which makes `authenticate` faster. The replacement
   * for tweetnacl (scripts/build/slim/nacl.cjs) caches derived keys.
   */
  prepareKey(): void
}

const DEFAULT_MAX_CONTROL_LINE = 4096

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
  const firstLogin = chooseLogin(settings, server)
  // For a seed without a key, `createSigner` only reports a missing JWT.
  const sign =
    firstLogin.key || settings.seed
      ? await (await import('./credentials.ts')).createSigner(firstLogin, settings)
      : undefined

  const authenticate = (nonce?: string) => {
    const login = chooseLogin(readSettings(), server)
    const signed = sign?.(nonce)
    return signed instanceof Promise
      ? signed.then((auth) => combine(login, auth))
      : combine(login, signed)
  }
  const combine = (login: Login, auth: Auth) => {
    const signed = auth as {jwt?: string; nkey?: string; sig?: string} | undefined
    const isLong = Object.values(signed ?? {}).join('').length > DEFAULT_MAX_CONTROL_LINE
    opened.login = {...login, jwt: signed?.jwt, isLong}

    // Several kinds may be sent together, as with multiAuthenticator of nats.js.
    const {user, password: pass, token: auth_token} = login
    // Beside a password, a JWT is sent without the public key that `signed` has. A server with nkey
    // users would prefer that key to the password.
    const omitsNkey = pass !== undefined && login.key?.kind !== 'nkey'
    return {user, pass, auth_token, ...signed, ...(omitsNkey && {nkey: undefined})} as Auth
  }
  const prepareKey = async () => {
    try {
      // Signing any text derives the key.
      await sign?.('unused')
    } catch {
      // `authenticate` reads the secrets again, and reports their errors.
    }
  }
  const opened: OpenLogin = {login: firstLogin, authenticate, prepareKey}
  return opened
}
