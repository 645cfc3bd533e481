import {constants, existsSync} from 'node:fs'
import {access} from 'node:fs/promises'
import {join} from 'node:path'
import {UsageError} from '#core/base/errors.ts'
import {quote, quoteForShell, shellLine} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {
  Args,
  examples,
  Flags,
  force,
  numberFlag,
  textFlag,
  withDefaultsInHelp,
} from '#core/flags/flags.ts'
import {writePrivateFile} from '#core/os/files.ts'
import {askChoice, askText} from '#core/output/prompt/ask.ts'
import {shouldAsk} from '#core/output/prompt/questions.ts'
import {
  basics,
  type TemplateName,
  type TemplateServer,
  type TemplateServers,
  templates,
} from '#topics/server/templates.ts'

const NAMES = Object.keys(templates) as TemplateName[]
/** Routes and leaf nodes use higher ports. */
const port = numberFlag('PORT', 'a port for clients; give a number from 1 to 60000', (text) =>
  /^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= 60_000 ? Number(text) : undefined,
)

export default class ServerGenerate extends NatsCommand {
  static override aliases = ['server:gen']

  readonly impact = 'writes'
  static override summary = 'Generate server configuration files'
  static override description =
    'Writes a configuration for each server with new users and passwords to the folder TARGET, and the contexts app.json, for ' +
    'applications, and sys.json, for the system account. At a terminal it prompts for missing values. With --operator it ' +
    'writes only the configuration: the server accepts existing credentials, and accounts from `nats auth account push`.'
  static override examples = examples(
    '--list',
    'lab --template development',
    'prod --template cluster --name east --hosts n1.example.com,n2.example.com,n3.example.com',
  )
  static override args = {target: Args.string({description: 'Output folder, created if missing'})}
  static override commonFlags = ['template', 'list', 'name', 'hosts', 'port']
  static override flags = withDefaultsInHelp(
    {
      template: Flags.option({options: NAMES})({
        helpValue: 'NAME',
        summary: 'Template (see --list)',
      }),
      list: Flags.boolean({summary: 'List the templates'}),
      name: textFlag('NAME', 'Name of the server or cluster, and of the files'),
      hosts: textFlag('HOSTS', 'Host of all servers, or one for each, separated by commas'),
      port: port({
        summary: 'Port for clients; further servers on the same host use the next ports',
      }),
      cert: textFlag('FILE', 'Server certificate, for the template tls'),
      key: textFlag('FILE', 'Key of the certificate'),
      ca: textFlag('FILE', 'CA certificate, for the contexts'),
      operator: textFlag(
        'OPERATOR',
        'Existing operator with its accounts, for the template operator',
      ),
      'mem-resolver': Flags.boolean({
        summary: 'With --operator: accounts are only in the configuration, and cannot be pushed',
      }),
      force,
    },
    {name: 'local', hosts: '127.0.0.1', port: '4222'},
  )

  /** `--list` prints the templates. */
  async run() {
    const {args, flags} = await this.parse(ServerGenerate)
    const list = NAMES.map((name) => ({name, summary: templates[name].summary}))
    if (flags.list) {
      this.log(list.map(({name, summary}) => `${name.padEnd(12)} ${summary}`).join('\n'))
      return list
    }

    const offered = list.map(({name, summary}) => ({name: `${name}: ${summary}`, value: name}))
    const named = flags.template ?? (flags.operator === undefined ? undefined : 'operator')
    const template = named ?? (await askChoice('Template', '--template', offered, 'development'))
    const folder = args.target ?? (await askText('Folder to write to', 'TARGET', template))
    const {name = 'local'} = flags
    const servers = planServers(templates[template].servers, name, flags)
    const choices = {name, folder, ...(await certificates(template, flags))}
    if (flags.operator !== undefined && template !== 'operator') {
      throw new UsageError('--operator can only be used with the template "operator"')
    }

    if (flags['mem-resolver'] && flags.operator === undefined) {
      throw new UsageError('--mem-resolver needs --operator')
    }

    const operator = template === 'operator' ? await this.findOperator(flags) : undefined
    const files =
      operator === undefined
        ? await templates[template].create(servers, choices)
        : await this.configurationFor(operator, servers[0], flags['mem-resolver'])

    const existing = Object.keys(files).filter((file) => existsSync(join(folder, file)))
    if (existing.length > 0) {
      await this.changes.confirm(`Overwrite ${existing.join(', ')} in ${folder}?`, flags)
    }

    for (const [file, text] of Object.entries(files)) writePrivateFile(join(folder, file), text)

    this.log(`Wrote to ${folder}: ${Object.keys(files).join(', ')}`)
    this.notice(
      `start each server: cd ${quoteForShell(folder)} && nats-server -c ${servers[0].name}.conf`,
    )

    if ('issuer.nk' in files) {
      const path = (file: string) => join(folder, file)
      this.notice(
        `then the service: ${shellLine`nats auth callout serve --context ${path('auth.json')} --issuer ${path('issuer.nk')} --account APP --allow-all`}`,
      )
    } else if ('app.json' in files) {
      this.notice(`then try: ${shellLine`nats rtt --context ${join(folder, 'app.json')}`}`)
    }

    return {template, folder, files: Object.keys(files)}
  }

  /** Returns undefined for a new operator, whose server would reject the users in the store. */
  private async findOperator(flags: {operator?: string; force?: boolean}) {
    if (flags.operator !== undefined) return flags.operator

    const {ignoreBroken, listOperators} = await import('#topics/auth/store/store.ts')
    const {selectedOperator} = await import('#topics/auth/store/select.ts')
    const names = listOperators(ignoreBroken).map(({name}) => name)
    const usual = names.find((name) => name === selectedOperator()) ?? names[0]
    if (usual === undefined) return undefined

    if (flags.force || !shouldAsk('optional', {needsStderr: true})) {
      this.notice(
        `Creating a new operator; to use the one in the store, give --operator ${quoteForShell(usual)}`,
      )
      return undefined
    }

    const choices = [
      ...names.map((name) => ({name: `${name}, from the store`, value: name})),
      {name: 'A new one, which does not accept the users in the store', value: ''},
    ]
    return (await askChoice('Operator', '--operator', choices, usual)) || undefined
  }

  private async configurationFor(
    name: string,
    server: TemplateServer,
    isInMemory: boolean,
  ): Promise<Record<string, string>> {
    const {chooseOperator} = await import('#topics/auth/store/select.ts')
    const {listAccounts} = await import('#topics/auth/store/store.ts')
    const {serverConfig, untrustedAccounts} = await import('#topics/auth/resolver/server-config.ts')
    const operator = await chooseOperator(this.reporter, name)
    const accounts = listAccounts(operator)
    for (const problem of untrustedAccounts(accounts)) this.inform(problem)
    const config = serverConfig(operator, accounts, isInMemory ? undefined : '"./jwt"')
    return {[`${server.name}.conf`]: basics(server) + config}
  }
}

type Places = {hosts?: string; port?: number}

function planServers(
  suffixes: [string, ...string[]],
  name: string,
  {hosts = '127.0.0.1', port = 4222}: Places,
): TemplateServers {
  if (!/^[\w-]+$/.test(name)) {
    throw new UsageError(`--name: ${quote(name)} is invalid: use only letters, digits, - and _`)
  }

  const given = hosts.split(',').map((host) => host.trim())
  const invalid = given.find((host) => !/^[\w.-]+$/.test(host))
  if (invalid !== undefined) {
    throw new UsageError(`--hosts: ${quote(invalid)} is not a host name or IPv4 address`)
  }
  if (given.length !== 1 && given.length !== suffixes.length) {
    throw new UsageError(
      `--hosts: ${given.length} hosts for ${suffixes.length} servers; give one, or one for each`,
    )
  }

  const planServer = (suffix: string, i: number): TemplateServer => {
    const place =
      given.length === 1 ? {host: hosts.trim(), port: port + i} : {host: given[i]!, port}
    return {name: name + suffix, ...place}
  }

  const [first, ...others] = suffixes
  return [planServer(first, 0), ...others.map((suffix, i) => planServer(suffix, i + 1))]
}

type Certificates = {cert?: string; key?: string; ca?: string}

async function certificates(
  template: TemplateName,
  {cert, key, ca}: Certificates,
): Promise<Certificates> {
  if (template !== 'tls') {
    if (cert ?? key ?? ca) {
      throw new UsageError('--cert, --key and --ca can only be used with the template "tls"')
    }
    return {}
  }

  const files = {
    cert: cert ?? (await askText('Certificate of the server', '--cert')),
    key: key ?? (await askText('Key of that certificate', '--key')),
    ca,
  }

  for (const [flag, file] of Object.entries(files)) {
    if (file === undefined) continue
    await access(file, constants.R_OK).catch(() => {
      throw new UsageError(`--${flag}: cannot read the file ${quote(file)}`)
    })
  }

  return files
}
