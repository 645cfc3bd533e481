import {existsSync} from 'node:fs'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {quoteForShell, shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {checkName, emptyContext} from '#core/connection/context-store/context.ts'
import {contextExists, readContext} from '#core/connection/context-store/store.ts'
import {updateContext} from '#core/connection/context-store/write.ts'
import {
  Args,
  examples,
  Flags,
  forceOverrideFlag,
  textFlag,
  withDefaultsInHelp,
} from '#core/flags/flags.ts'
import {isStdout} from '#core/os/files.ts'
import {type Row, renderRecord} from '#core/output/layout/record.ts'
import {applyAccountFlags, UNLIMITED} from '#topics/auth/account/limits.ts'
import {NO_LIMITS} from '#topics/auth/account/user-limits.ts'
import {
  addSystemAccount,
  createAccount,
  createOperator,
  SYSTEM_ACCOUNT,
} from '#topics/auth/change/change.ts'
import {createUser} from '#topics/auth/change/user.ts'
import {refuseExisting, writeCredentials, writeNew} from '#topics/auth/files.ts'
import {serviceUrl} from '#topics/auth/flags.ts'
import {serverConfig, untrustedAccounts} from '#topics/auth/resolver/server-config.ts'
import {isSystem} from '#topics/auth/store/select.ts'
import {
  credsFile,
  listAccounts,
  readAccount,
  readOperator,
  readUser,
} from '#topics/auth/store/store.ts'

const URL = 'nats://127.0.0.1:4222'
const LOOPBACK_PORT = /^(?:nats|tls):\/\/(?:localhost|127(?:\.\d+){3}|\[::1\]):(\d+)$/i

// With `store_dir` in the file, `nats-server -c FILE -sd DIR` would fail.
const JETSTREAM = `# Start with --store_dir FOLDER, or streams are kept in the temporary folder.
jetstream: enabled`

type Part = {kind: string; name: string}

export default class AuthInit extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Create an operator, accounts, users and server configuration'
  static override description =
    'Creates the operator NAME with a system account and an account for applications, a user of each with credentials, the contexts NAME and NAME-sys that log in with them, and a configuration for nats-server. For an existing operator it adds what is missing, and lists what it left unchanged; another --url is refused (8). For a new operator the exit code is 8 when the name of a context or the configuration is taken.'
  static override examples = examples(
    'FIRM',
    'WORKS --account PLANT --url nats://n1.example.com,nats://n2.example.com --output works.conf',
  )
  static override args = {
    name: Args.string({required: true, description: 'Name of the operator, and of the context'}),
  }
  static override flags = withDefaultsInHelp(
    {
      account: Flags.string({
        helpValue: 'NAME',
        default: 'APP',
        summary: 'Name of the account for applications',
      }),
      url: textFlag('URLS', 'URLs of the servers, for the operator and the contexts'),
      output: textFlag('FILE', 'Configuration file to write (default: NAME.conf)'),
      force: forceOverrideFlag('Replace an existing configuration file'),
    },
    {url: URL},
  )

  async run() {
    const {args, flags} = await this.parse(AuthInit)
    this.checkOutputFile(flags.output)
    const {name} = args
    const {output = `${name}.conf`} = flags
    checkName(name, 'operator')
    checkName(flags.account, 'account')

    const given = flags.url
      ?.split(',')
      .map((url) => serviceUrl('--url', url.includes('://') ? url : `nats://${url.trim()}`))
    const existing = readOperator(name)

    if (!existing) {
      const taken = [name, `${name}-sys`].find(contextExists)
      if (taken) {
        throw new CliError(`context ${taken} already exists`, {
          exitCode: ExitCode.Conflict,
          hint: 'choose another name',
        })
      }
      refuseExisting(output, flags.force)
    }

    const known = existing?.claims.nats.operator_service_urls ?? []
    if (existing && given) refuseOtherUrls(name, known, given)
    const urls = given ?? (known.length > 0 ? known : [URL])

    const created: Part[] = []
    const unchanged: Part[] = []
    const add = async (kind: string, name: string, exists: boolean, create: () => unknown) => {
      if (!exists) await create()
      const parts = exists ? unchanged : created
      parts.push({kind, name})
    }

    await add('Operator', name, existing !== undefined, () =>
      createOperator(this.reporter, name, {
        operator_service_urls: urls,
        account_server_url: urls[0],
      }),
    )
    const system = existing && listAccounts(existing).find(isSystem)
    await add('Accounts', system?.name ?? SYSTEM_ACCOUNT, system !== undefined, () =>
      addSystemAccount(readOperator(name)!),
    )

    const operator = readOperator(name)!
    await add('Accounts', flags.account, readAccount(operator, flags.account) !== undefined, () => {
      const claims = {iss: '', sub: '', nats: {type: 'account' as const, limits: UNLIMITED}}
      applyAccountFlags(claims, {jetstream: true})
      return createAccount(operator, flags.account, claims)
    })

    const accounts = listAccounts(operator)
    const config = serverConfig(operator, accounts, '"./jwt"')
    const logins = [
      {
        user: 'app',
        account: readAccount(operator, flags.account)!,
        context: name,
        about: `Account ${flags.account}`,
      },
      {
        user: 'sys',
        account: accounts.find(isSystem)!,
        context: `${name}-sys`,
        about: 'System account',
      },
    ].map((login) => ({...login, creds: credsFile(name, login.account.name, login.user)}))

    for (const {user, account, context, about, creds} of logins) {
      await add(
        'Users',
        `${user} (account ${account.name})`,
        readUser(account, user) !== undefined,
        () => createUser(this.reporter, account, user, NO_LIMITS),
      )
      await add('Credentials', creds, existsSync(creds), () =>
        writeCredentials(creds, readUser(account, user)!, {}),
      )

      const description = `${about} of operator ${name}`
      await add('Contexts', context, contextExists(context), () =>
        updateContext(context, () => ({...emptyContext, description, url: urls.join(','), creds})),
      )
    }

    for (const problem of untrustedAccounts(accounts)) this.inform(problem)
    // Servers refuse a name with spaces.
    const serverName = JSON.stringify(`${name.replaceAll(' ', '_')}-1`)
    const keepsConfig = !isStdout(output) && existsSync(output) && !flags.force
    await add('Configuration', output, keepsConfig, () =>
      writeNew(output, `server_name: ${serverName}\n${JETSTREAM}\n\n${config}`, true),
    )

    const sections = Object.entries({Created: toRows(created), Unchanged: toRows(unchanged)})
      .filter(([, rows]) => rows.length > 0)
      .map(([title, rows]) => ({title, rows}))
    const summary = renderRecord(`Operator ${name} is ready`, sections)
    if (isStdout(output)) this.notice(summary)
    else this.log(summary)

    if (existing && created.some(({kind}) => kind === 'Accounts')) {
      this.notice(
        `running servers do not know account ${flags.account} yet: ${shellLine`nats auth account push ${flags.account}`}`,
      )
    }

    const portFlag = findPortFlag(urls)
    this.notice(
      `start a server with it: nats-server -c ${isStdout(output) ? 'FILE' : quoteForShell(output)} --store_dir data${portFlag}, or to try it: ${shellLine`nats server run --operator ${name}`}${portFlag}`,
    )
    this.notice(
      'without --store_dir, streams are kept in the temporary folder, which a reboot can empty',
    )
    this.notice(`then log in: ${shellLine`nats rtt --context ${name}`}`)

    return {
      operator: name,
      accounts: accounts.map((account) => account.name),
      contexts: logins.map(({context}) => context),
      credentials: logins.map(({creds}) => creds),
      configuration: output,
      created,
      unchanged,
    }
  }
}

/**
 * Only for a loopback URL: another host may be a load balancer, with a port of its own. A port in
 * the configuration would compete with a `listen` that the user adds.
 */
function findPortFlag(urls: string[]): string {
  const port = urls.map((url) => LOOPBACK_PORT.exec(url)?.[1]).find(Boolean)
  return port && port !== '4222' ? ` --port ${port}` : ''
}

/**
 * An existing operator and its contexts are not changed, so they must have the wanted URLs already.
 */
function refuseOtherUrls(name: string, known: string[], wanted: string[]): void {
  const contexts = [name, `${name}-sys`].filter(contextExists)
  const saved = [
    {
      what: `operator ${name}`,
      urls: known.join(','),
      change: shellLine`nats auth operator edit ${name} --service URL`,
    },
    ...contexts.map((context) => ({
      what: `context ${context}`,
      urls: readContext(context).url,
      change: shellLine`nats context add ${context} --server URL`,
    })),
  ]

  const other = saved.find(({urls}) => urls !== wanted.join(','))
  if (other) {
    throw new CliError(`${other.what} already exists with ${other.urls || 'no URL'}`, {
      exitCode: ExitCode.Conflict,
      hint: `omit --url to keep the current URL, or change it with: ${other.change}`,
    })
  }
}

const toRows = (parts: Part[]): Row[] =>
  [...new Set(parts.map(({kind}) => kind))].map((kind) => [
    kind,
    parts.filter((part) => part.kind === kind).map(({name}) => name),
  ])
