import {mkdtemp, writeFile} from 'node:fs/promises'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import type {Operator} from '#topics/auth/store/store.ts'
import {AnyLogin} from './any-login.ts'
import {cleanUpAtExit} from './processes.ts'
import {SystemUser} from './system-user.ts'

/**
 * The mode of `server run` decides who can log in. It does not depend on --cluster or --apply.
 *
 * - `operator`: with --operator, the users of that operator.
 * - `config`: with --config, those that the file allows. --context then adds no system user.
 * - `context`: with --context, clients without a login, and the system user `sys`.
 * - `any-login`: without these flags, clients with any login or none, and a system user.
 * - `no-system-user`: the same clients, for a server before 2.10 or of an unknown version. Without
 *   an auth callout, it would refuse unknown logins if it had a system user.
 */
export type Mode =
  | {kind: 'operator' | 'config'; configFile: string; systemUser?: undefined}
  | {kind: 'context' | 'any-login'; configFile?: undefined; systemUser: SystemUser}
  | {kind: 'no-system-user'; configFile?: undefined; systemUser?: undefined}

/** Chooses the mode, and creates its configuration file or system user. */
export async function prepareMode(
  binary: string,
  {operator, config, context}: {operator?: Operator; config?: string; context?: string},
): Promise<Mode> {
  if (operator) return {kind: 'operator', configFile: await writeOperatorConfig(operator)}
  if (config !== undefined) return {kind: 'config', configFile: config}
  if (context !== undefined) return {kind: 'context', systemUser: new SystemUser('sys')}

  const anyLogin = await AnyLogin.createFor(binary)
  if (!anyLogin) return {kind: 'no-system-user'}
  // The user is not named `sys`, because a client may send that name with any password.
  return {kind: 'any-login', systemUser: new SystemUser('nats-server-run', anyLogin)}
}

/** Returns the path of a temporary file, which is removed when this program ends. */
async function writeOperatorConfig(operator: Operator): Promise<string> {
  const {listAccounts} = await import('#topics/auth/store/store.ts')
  const {serverConfig} = await import('#topics/auth/resolver/server-config.ts')
  const folder = await mkdtemp(join(tmpdir(), 'nats-operator-'))
  cleanUpAtExit({folder})

  // `startServer` sets this variable to the temporary folder of each server. The path is quoted,
  // because the server parses the value of a variable.
  const resolverFolder = '$QUOTED_TMPDIR'
  const config = serverConfig(operator, listAccounts(operator), resolverFolder)
  const file = join(folder, 'server.conf')
  await writeFile(file, `host: 127.0.0.1\n${config}`)
  return file
}
