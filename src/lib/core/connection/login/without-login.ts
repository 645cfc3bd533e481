// Without the login of its context, a command can be in another account than the user has in mind,
// such as that of `no_auth_user`, where a stream has the same name.
import type {NatsConnection} from '@nats-io/nats-core'
import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Settings} from '../settings/settings.ts'
import {flagsToSendLogin} from './auth.ts'
import {userInfo} from './user-info.ts'

/** The account of all clients of a server that has no accounts. */
const GLOBAL_ACCOUNT = '$G'

/** A benchmark opens many connections with the same settings. */
const reported = new WeakSet<object>()

/**
 * Opens a connection for settings with `withheldLogin`.
 *
 * @throws UsageError if it is in a named account. If the server does not say, only a command that
 *   changes data is refused.
 */
export async function openWithoutLogin(
  open: () => Promise<NatsConnection>,
  settings: Settings,
  reporter: Reporter,
): Promise<NatsConnection> {
  const {context = '', timeout} = settings
  const withheldLogin = settings.withheldLogin!
  const sendLogin = flagsToSendLogin(settings)
  if (!reported.has(withheldLogin)) {
    reported.add(withheldLogin)
    reporter.inform(
      `Connecting without the login of context ${quote(context)}, which is for other hosts; to send it, use ${sendLogin}`,
    )
  }

  const connection = await open()
  const {account} = await userInfo(connection, timeout.value)
  if (account === GLOBAL_ACCOUNT || (!account && !withheldLogin.changesData)) return connection

  await connection.close()
  const place = account
    ? `is in account ${quote(account)}`
    : 'may be in another account; the server does not say which'
  throw new UsageError(
    `without the login of context ${quote(context)}, this connection ${place}`,
    `to go on without a login, add --no-context; to send it, use ${sendLogin}`,
  )
}
