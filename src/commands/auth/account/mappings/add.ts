import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {Args, examples, mayBeEmpty, textFlag} from '#core/flags/flags.ts'
import {askText} from '#core/output/prompt/ask.ts'
import {
  askSource,
  isWeight,
  parseMappings,
  renderMapping,
  sourceArg,
  withMapping,
} from '#topics/auth/account/mappings.ts'
import {changeAccount} from '#topics/auth/change/change.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {readText, shownFile} from '#topics/auth/files.ts'
import type {Mappings} from '#topics/auth/jwt/claims.ts'
import {accountArg, operatorFlag} from '#topics/auth/store/select.ts'

export default class AuthAccountMappingsAdd extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Add a subject mapping'
  static override description =
    'Each target receives its share of the messages in percent; the rest stays on the original subject, but is dropped if that subject is a target too. Test the functions of targets with `nats server mappings`. --config reads a YAML or JSON file: `SOURCE: [{subject: TARGET, weight: 20, cluster: CLUSTER}]`.'
  static override aliases = ['auth:account:mappings:new', 'auth:account:mappings:a']
  static override examples = examples(
    'SHOP orders orders.v2 20',
    'SHOP "logs.*.*" "logs.{{wildcard(2)}}.{{wildcard(1)}}"',
  )
  static override args = {
    account: accountArg,
    source: sourceArg,
    target: Args.string({description: 'Subject to deliver to'}),
    weight: Args.string({description: 'Share of the messages in percent (default: 100)'}),
    cluster: Args.string({...mayBeEmpty, description: 'Cluster this applies to (default: all)'}),
  }
  static override flags = {
    operator: operatorFlag,
    config: textFlag('FILE', 'Read the mappings from this YAML or JSON file'),
  }

  async run() {
    const {args, flags, account} = await this.parseAccount(AuthAccountMappingsAdd)
    if (flags.config !== undefined && args.source !== undefined) {
      throw new UsageError('--config cannot be used with SOURCE and TARGET', 'give one of them')
    }
    const added =
      flags.config === undefined
        ? await mappingFromArgs(args)
        : await mappingsFromFile(flags.config)

    const {claims} = await changeAccount(this.reporter, account, ({nats}) => {
      for (const [source, targets] of Object.entries(added)) {
        nats.mappings = withMapping(nats.mappings ?? {}, source, targets)
      }
    })

    const {mappings = {}} = claims.nats
    for (const source of Object.keys(added)) this.log(renderMapping(source, mappings[source] ?? []))
    this.changes.logOutcomeLast(`The mappings of account ${account.name} were updated`)
    return mappings
  }
}

const mappingsFromFile = async (file: string) =>
  parseMappings(await readText(file), shownFile(file))

async function mappingFromArgs(args: {
  source?: string
  target?: string
  weight?: string
  cluster?: string
}) {
  const {weight = '100'} = args
  const cluster = args.cluster?.trim()
  if (!isWeight(weight)) {
    throw new UsageError(
      `WEIGHT: ${quote(weight)} is not a valid percentage`,
      'give a number from 1 to 100',
    )
  }

  const source = args.source ?? (await askSource())
  const subject = args.target ?? (await askText('Subject to deliver to', 'TARGET'))
  const mappings: Mappings = {
    [source]: [{subject, weight: Number(weight), ...(cluster ? {cluster} : {})}],
  }
  return mappings
}
