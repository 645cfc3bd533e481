import {Args, examples, Flags, textFlag} from '../../../../lib/core/flags/flags.ts'
import {checkSubject} from '../../../../lib/core/message/subject.ts'
import {askText} from '../../../../lib/core/output/ask.ts'
import {changeAccount} from '../../../../lib/topics/auth/change.ts'
import type {Import} from '../../../../lib/topics/auth/claims.ts'
import {AccountCommand} from '../../../../lib/topics/auth/command.ts'
import {readText} from '../../../../lib/topics/auth/files.ts'
import {
  applyImportFlags,
  completeImport,
  findSourceAccount,
  importFlags,
  renderImport,
  withImport,
} from '../../../../lib/topics/auth/imports.ts'
import {accountArg, operatorFlag} from '../../../../lib/topics/auth/select.ts'

export default class AuthAccountImportsAdd extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Import a subject from another account'
  static override description =
    'If the other account is stored here, its export is checked, and a required activation token is created.'
  static override aliases = ['new', 'a', 'n']
  static override examples = examples(
    'events "ev.>" OTHER --source SHOP --local "shop.ev.>"',
    'stock stock.get OTHER --source SHOP --service',
  )
  static override args = {
    name: Args.string({required: true, description: 'Name of the import'}),
    subject: Args.string({required: true, description: 'Subject as the other account exports it'}),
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
    const {args, flags, account} = await this.parseAccount(AuthAccountImportsAdd)
    const {key, source} = findSourceAccount(
      account,
      flags.source ?? (await askText('Account to import from', '--source')),
    )
    const token = flags.activation === undefined ? undefined : await readText(flags.activation)
    const wanted: Import = {
      name: args.name,
      subject: args.subject,
      account: key,
      type: flags.service ? 'service' : 'stream',
    }
    applyImportFlags(wanted, flags)
    checkSubject(args.subject, 'SUBJECT', {wildcards: true})
    const imported = completeImport(account, wanted, source, token)

    await changeAccount(account, ({nats}) => {
      nats.imports = withImport(nats.imports, imported)
    })

    this.log(renderImport(imported, source?.name))
    return imported
  }
}
