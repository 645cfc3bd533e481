// Checks the logins, the TLS files and the proxy before the first attempt to connect.
import {type Reporter, SILENT} from '#core/output/reporter.ts'
import type {ProxyServer, Server} from '#core/wire/server.ts'
import {type OpenLogin, openLogins} from './login/open.ts'
import {parseProxy} from './settings/proxy.ts'
import type {Settings} from './settings/settings.ts'
import {type OpenTls, openTls} from './tls/tls.ts'

/** Everything needed to connect, checked before the first attempt. */
export type Prepared = {
  settings: Settings
  /** For each given server. */
  logins: Map<Server, OpenLogin>
  tls: OpenTls
  proxy?: ProxyServer
}

/** @throws UsageError if a secret or a setting is invalid */
export async function prepare(settings: Settings, reporter: Reporter = SILENT): Promise<Prepared> {
  const logins = await openLogins(settings)
  const tls = await openTls(settings, reporter)
  return {settings, logins, tls, proxy: parseProxy(settings)}
}
