import {MissingArgument} from '#core/base/errors.ts'
import {Args, examples, Flags, textFlag} from '#core/flags/flags.ts'
import {checkSubject} from '#core/message/subject.ts'
import {askText} from '#core/output/prompt/ask.ts'
import {changeAccount} from '#topics/auth/change/change.ts'
import {
  applyImportFlags,
  completeImport,
  describeSharedService,
  findSourceAccount,
  importFlags,
  readActivation,
  renderImport,
  withImport,
} from '#topics/auth/change/imports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {readText} from '#topics/auth/files.ts'
import type {Import} from '#topics/auth/jwt/claims.ts'
import {accountArg, chooseAccount, operatorFlag} from '#topics/auth/store/select.ts'

export default class AuthAccountImportsAdd extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Import a subject from another account'
  static override description =
    'If the other account is stored here, its export is checked, and a required activation token is created. With --activation, all arguments, --source and --service default to those of the token.'
  static override aliases = [
    'auth:account:imports:new',
    'auth:account:imports:a',
    'auth:account:imports:n',
  ]
  static override examples = examples(
    'events "ev.>" OTHER --source SHOP --local "shop.ev.>"',
    'stock stock.get OTHER --source SHOP --service',
  )
  static override args = {
    name: Args.string({description: 'Name of the import'}),
    subject: Args.string({description: 'Subject as the other account exports it'}),
    account: accountArg,
  }
  static override flags = {
    operator: operatorFlag,
    source: textFlag('ACCOUNT', 'Exporting account: its name, or its public key'),
    service: Flags.boolean({summary: 'Import a service instead of a stream of messages'}),
    ...importFlags,
    activation: textFlag('FILE', 'File with the activation token of the exporting account'),
  }

  async run() {
    const {args, flags} = await this.parse(AuthAccountImportsAdd)
    const token = flags.activation === undefined ? undefined : await readText(flags.activation)
    const {allowed: tokenImport, importer} =
      token === undefined ? {} : readActivation(token, this.reporter)
    const {name = tokenImport?.name, subject = tokenImport?.subject} = args
    if (name === undefined || subject === undefined) {
      const missing = name === undefined ? 'name' : 'subject'
      throw new MissingArgument(
        `required argument '${missing}' not provided`,
        'give NAME and SUBJECT, or --activation',
      )
    }

    const account = await chooseAccount(this.reporter, args.account ?? importer, flags.operator)
    const {key, source} = findSourceAccount(
      account,
      flags.source ?? tokenImport?.account ?? (await askText('Account to import from', '--source')),
    )
    // Tokens for several subjects of one export all have the export's name. So if the name from
    // the token is taken, the subject serves as the name.
    const isNameTaken = account.claims.nats.imports?.some((other) => other.name === name)
    const wanted: Import = {
      name: args.name === undefined && isNameTaken ? subject : name,
      subject,
      account: key,
      type: flags.service ? 'service' : (tokenImport?.type ?? 'stream'),
    }
    applyImportFlags(wanted, flags)
    checkSubject(subject, 'SUBJECT', {wildcards: true})
    const imported = completeImport(account, wanted, source, token)

    const changed = await changeAccount(this.reporter, account, ({nats}) => {
      nats.imports = withImport(nats.imports, imported)
    })

    const shared = describeSharedService(changed.claims.nats.imports, imported)
    if (shared) this.warn(shared)
    this.log(renderImport(imported, source?.name))
    this.changes.logOutcomeLast(`Import ${imported.subject} was added to account ${account.name}`)
    return imported
  }
}
