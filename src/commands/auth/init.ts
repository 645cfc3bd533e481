import {shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {checkName} from '#core/connection/context-store/context.ts'
import {
  Args,
  examples,
  Flags,
  forceOverrideFlag,
  textFlag,
  withDefaultsInHelp,
} from '#core/flags/flags.ts'
import {isStdout} from '#core/os/files.ts'
import {refuseExisting} from '#topics/auth/files.ts'
import {algorithmFlag, serviceUrl} from '#topics/auth/flags.ts'
import {listNextSteps, renderSummary} from '#topics/auth/init/advice.ts'
import {
  refuseOtherAlgorithm,
  refuseOtherUrls,
  refuseSystemAccount,
  refuseTakenContexts,
} from '#topics/auth/init/checks.ts'
import {renderServerConfig, Setup} from '#topics/auth/init/setup.ts'
import {untrustedAccounts} from '#topics/auth/resolver/server-config.ts'
import {isSystem} from '#topics/auth/store/select.ts'
import {listAccounts, type Operator, readOperator} from '#topics/auth/store/store.ts'

const DEFAULT_URL = 'nats://127.0.0.1:4222'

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
      alg: algorithmFlag('ed25519'),
      output: textFlag('FILE', 'Configuration file to write (default: NAME.conf)'),
      force: forceOverrideFlag('Replace an existing configuration file'),
    },
    {url: DEFAULT_URL},
  )

  async run() {
    const {args, flags} = await this.parse(AuthInit)
    this.checkOutputFile(flags.output)
    const {name} = args
    const {output = `${name}.conf`} = flags
    checkName(name, 'operator')
    checkName(flags.account, 'account')

    const givenUrls = flags.url?.split(',').map(parseUrl)
    const existing = readOperator(name)
    refuseSystemAccount(existing, flags.account)
    refuseOtherAlgorithm(existing, flags.alg)
    if (!existing) {
      refuseTakenContexts(name)
      refuseExisting(output, flags.force)
    } else if (givenUrls) {
      refuseOtherUrls(existing, givenUrls)
    }

    const urls = givenUrls ?? getDefaultUrls(existing)
    const setup = new Setup(urls, this.reporter)
    const operator = await setup.ensureOperatorAndSystemAccount(name, existing, flags.alg)
    const appAccount = await setup.ensureAppAccount(operator, flags.account)
    const accounts = listAccounts(operator)
    // This comes before the logins, because it fails if the store lacks the system account.
    const config = renderServerConfig(operator, accounts)
    const logins = await setup.ensureLogins(appAccount, accounts.find(isSystem)!)
    for (const problem of untrustedAccounts(accounts)) this.inform(problem)
    await setup.ensureConfigFile(output, config, flags)

    const summary = renderSummary(name, setup)
    if (isStdout(output)) this.notice(summary)
    else this.log(summary)

    const isAppAccountNew = setup.created.some(
      (part) => part.kind === 'Accounts' && part.name === flags.account,
    )
    if (existing && isAppAccountNew) {
      this.notice(
        `running servers do not know account ${flags.account} yet: ${shellLine`nats auth account push ${flags.account}`}`,
      )
    }
    for (const step of listNextSteps(name, output, urls)) this.notice(step)

    return {
      operator: name,
      accounts: accounts.map((account) => account.name),
      contexts: logins.map(({context}) => context),
      credentials: logins.map(({creds}) => creds),
      configuration: output,
      created: setup.created,
      unchanged: setup.unchanged,
    }
  }
}

const parseUrl = (url: string): string =>
  serviceUrl('--url', url.includes('://') ? url : `nats://${url.trim()}`)

function getDefaultUrls(existing: Operator | undefined): string[] {
  const urls = existing?.claims.nats.operator_service_urls ?? []
  return urls.length > 0 ? urls : [DEFAULT_URL]
}
