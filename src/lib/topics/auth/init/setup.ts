// `auth init` can be run again: it creates each part of a setup that is missing, and leaves those
// that exist unchanged. The parts are the operator, two accounts, a login for each account, and the
// configuration file of the server. A login is a user, its credentials file, and a context.

import {existsSync} from 'node:fs'
import type {Algorithm} from '#core/base/key-ids.ts'
import {emptyContext} from '#core/connection/context-store/context.ts'
import {contextExists} from '#core/connection/context-store/store.ts'
import {updateContext} from '#core/connection/context-store/write.ts'
import {isStdout} from '#core/os/files.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {applyAccountFlags, UNLIMITED} from '../account/limits.ts'
import {NO_LIMITS} from '../account/user-limits.ts'
import {addSystemAccount, createAccount, createOperator, SYSTEM_ACCOUNT} from '../change/change.ts'
import {createUser} from '../change/user.ts'
import {writeCredentials, writeNew} from '../files.ts'
import {serverConfig} from '../resolver/server-config.ts'
import {isSystem} from '../store/select.ts'
import {
  type Account,
  credsFile,
  listAccounts,
  type Operator,
  readAccount,
  readOperator,
  readUser,
} from '../store/store.ts'

// `kind` is also the label of the row in which the summary lists the part.
export type Part = {kind: string; name: string}

type Login = {account: Account; user: string; context: string; description: string}

export const systemContextName = (operatorName: string): string => `${operatorName}-sys`

/** Creates the missing parts, and lists each part as created or unchanged. */
export class Setup {
  readonly created: Part[] = []
  readonly unchanged: Part[] = []
  private readonly urls: string[]
  private readonly reporter: Reporter

  /** @param urls of the servers, for a new operator and new contexts */
  constructor(urls: string[], reporter: Reporter) {
    this.urls = urls
    this.reporter = reporter
  }

  /** Returns the operator as it is stored afterwards, with the key of its system account. */
  async ensureOperatorAndSystemAccount(
    name: string,
    existing?: Operator,
    algorithm?: Algorithm,
  ): Promise<Operator> {
    const urlClaims = {operator_service_urls: this.urls, account_server_url: this.urls[0]}
    await this.ensure({kind: 'Operator', name}, existing !== undefined, () =>
      createOperator(this.reporter, name, urlClaims, [], algorithm),
    )

    // A new operator comes with a system account, which is then only listed as created.
    const system = existing && listAccounts(existing).find(isSystem)
    const part = {kind: 'Accounts', name: system?.name ?? SYSTEM_ACCOUNT}
    await this.ensure(part, system !== undefined, () => addSystemAccount(readOperator(name)!))
    return readOperator(name)!
  }

  /** A new account has JetStream, and no limits. */
  async ensureAppAccount(operator: Operator, name: string): Promise<Account> {
    await this.ensure({kind: 'Accounts', name}, readAccount(operator, name) !== undefined, () => {
      const claims = {iss: '', sub: '', nats: {type: 'account' as const, limits: UNLIMITED}}
      applyAccountFlags(claims, {jetstream: true})
      return createAccount(operator, name, claims)
    })
    return readAccount(operator, name)!
  }

  /** Returns the names of the contexts, and the paths of their credentials files. */
  async ensureLogins(app: Account, system: Account): Promise<{context: string; creds: string}[]> {
    const {name} = app.operator
    return [
      await this.ensureLogin({
        account: app,
        user: 'app',
        context: name,
        description: `Account ${app.name} of operator ${name}`,
      }),
      await this.ensureLogin({
        account: system,
        user: 'sys',
        context: systemContextName(name),
        description: `System account of operator ${name}`,
      }),
    ]
  }

  private async ensureLogin({account, user, context, description}: Login) {
    const userPart = {kind: 'Users', name: `${user} (account ${account.name})`}
    await this.ensure(userPart, readUser(account, user) !== undefined, () =>
      createUser(this.reporter, account, user, NO_LIMITS),
    )

    const creds = credsFile(account.operator.name, account.name, user)
    await this.ensure({kind: 'Credentials', name: creds}, existsSync(creds), () =>
      writeCredentials(creds, readUser(account, user)!, {}),
    )

    const url = this.urls.join(',')
    await this.ensure({kind: 'Contexts', name: context}, contextExists(context), () =>
      updateContext(context, () => ({...emptyContext, description, url, creds})),
    )
    return {context, creds}
  }

  /** Unlike the other parts, an existing file is replaced with --force. */
  async ensureConfigFile(file: string, text: string, {force}: {force?: boolean}): Promise<void> {
    const isKept = !isStdout(file) && existsSync(file) && !force
    await this.ensure({kind: 'Configuration', name: file}, isKept, () => writeNew(file, text, true))
  }

  private async ensure(part: Part, exists: boolean, create: () => unknown): Promise<void> {
    if (exists) {
      this.unchanged.push(part)
    } else {
      await create()
      this.created.push(part)
    }
  }
}

// Without `store_dir`, servers keep streams in the temporary folder, which a reboot can empty.
const JETSTREAM = 'jetstream: {store_dir: "./data"}'

/** @throws CliError if the system account is not among the accounts */
export function renderServerConfig(operator: Operator, accounts: Account[]): string {
  // Servers refuse a name with spaces.
  const serverName = JSON.stringify(`${operator.name.replaceAll(' ', '_')}-1`)
  const quotedResolverFolder = '"./jwt"'
  const operatorConfig = serverConfig(operator, accounts, quotedResolverFolder)
  return `server_name: ${serverName}\n${JETSTREAM}\n\n${operatorConfig}`
}
