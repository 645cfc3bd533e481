import {existsSync} from 'node:fs'
import {join} from 'node:path'
import {UsageError} from '#core/base/errors.ts'
import {quoteForShell, shellLine} from '#core/base/text.ts'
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
import {basicConfig, type TemplateName, templates} from '#topics/server/templates.ts'
import {
  chooseStoredOperator,
  chooseTlsFiles,
  planServers,
  renderStoredOperator,
} from '#topics/server-run/generate.ts'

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
    const choices = {name, folder, ...(await chooseTlsFiles(template, flags))}
    if (flags.operator !== undefined && template !== 'operator') {
      throw new UsageError('--operator can only be used with the template "operator"')
    }

    if (flags['mem-resolver'] && flags.operator === undefined) {
      throw new UsageError('--mem-resolver needs --operator')
    }

    const storedOperator =
      template === 'operator' ? await chooseStoredOperator(this.reporter, flags) : undefined
    let files: Record<string, string>
    if (storedOperator === undefined) {
      files = await templates[template].create(servers, choices)
    } else {
      const [server] = servers
      const operatorConfig = await renderStoredOperator(this.reporter, storedOperator, flags)
      files = {[`${server.name}.conf`]: basicConfig(server) + operatorConfig}
    }

    const existing = Object.keys(files).filter((file) => existsSync(join(folder, file)))
    if (existing.length > 0) {
      await this.changes.confirm(`Overwrite ${existing.join(', ')} in ${folder}?`, flags)
    }

    for (const [file, text] of Object.entries(files)) writePrivateFile(join(folder, file), text)

    this.log(`Wrote to ${folder}: ${Object.keys(files).join(', ')}`)
    this.suggestNextSteps(folder, servers[0].name, files)
    return {template, folder, files: Object.keys(files)}
  }

  private suggestNextSteps(folder: string, firstServer: string, files: Record<string, string>) {
    this.notice(
      `start each server: cd ${quoteForShell(folder)} && nats-server -c ${firstServer}.conf`,
    )

    if ('issuer.nk' in files) {
      const path = (file: string) => join(folder, file)
      this.notice(
        `then the service: ${shellLine`nats auth callout serve --context ${path('auth.json')} --issuer ${path('issuer.nk')} --account APP --allow-all`}`,
      )
    } else if ('app.json' in files) {
      this.notice(`then try: ${shellLine`nats rtt --context ${join(folder, 'app.json')}`}`)
    }
  }
}
