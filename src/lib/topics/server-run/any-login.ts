import type {Msg, NatsConnection} from '@nats-io/nats-core'
import type {KeyPair} from '@nats-io/nkeys'
import {serverHas} from '#core/base/server-versions.ts'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {SILENT} from '#core/output/reporter.ts'
import {
  CALLOUT_SUBJECT,
  type CalloutRequest,
  signResponse,
  UNLIMITED_USER,
} from '#topics/auth/callout/response.ts'
import {readOriginalClaims, signJwt} from '#topics/auth/jwt/jwt.ts'
import {newKey} from '#topics/auth/jwt/nkeys.ts'
import {serverVersion} from './find.ts'

/** The account of clients without a login. */
const GLOBAL_ACCOUNT = '$G'

/**
 * A server with a system user refuses unknown logins. This auth callout admits them all, like a
 * server without users. Clients without a login, and the system user, do not depend on it.
 */
export class AnyLogin {
  private readonly issuer: KeyPair = newKey('account')
  private readonly connections: NatsConnection[] = []

  /** Undefined for a server before 2.10, which has no auth callout. */
  static async createFor(binary: string): Promise<AnyLogin | undefined> {
    const version = await serverVersion(binary)
    return version && serverHas(version, 'authCallout') ? new AnyLogin() : undefined
  }

  get publicKey(): string {
    return this.issuer.getPublicKey()
  }

  /** Answers at one server, so that its logins do not depend on the others. */
  async serve(
    server: string,
    login: {user: string; password: string},
    name: string,
  ): Promise<void> {
    const flags = {server, ...login, 'connection-name': name}
    const connection = await openConnection(resolveSettings(flags, {}), {reporter: SILENT})
    this.connections.push(connection)

    const callback = (error: Error | null, message: Msg) => void (error || this.admit(message))
    connection.subscribe(CALLOUT_SUBJECT, {queue: 'exec', callback})
    await connection.flush()
  }

  private admit(message: Msg): void {
    const request = readOriginalClaims(message.string())?.nats as unknown as
      | CalloutRequest
      | undefined
    if (!request?.server_id) return

    const user = {
      iss: this.publicKey,
      sub: request.user_nkey,
      aud: GLOBAL_ACCOUNT,
      name: request.connect_opts?.user as string | undefined,
      nats: {type: 'user' as const, ...UNLIMITED_USER},
    }
    const jwt = signJwt(user, this.issuer)
    message.respond(signResponse(request, {jwt}, this.issuer))
  }

  async close(): Promise<void> {
    await Promise.all(this.connections.map((connection) => closeConnection(connection)))
  }
}
