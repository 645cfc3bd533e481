import {examples} from '#core/flags/flags.ts'
import {changeAccount} from '#topics/auth/change/change.ts'
import {findShared, sharedArgs} from '#topics/auth/change/exports.ts'
import {
  applyImportFlags,
  checkCycle,
  checkImport,
  describeSharedService,
  importFlags,
  renderImport,
  sourceName,
} from '#topics/auth/change/imports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {operatorFlag} from '#topics/auth/store/select.ts'

export default class AuthAccountImportsEdit extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Edit an import'
  static override description = 'Settings without a flag are kept.'
  static override aliases = ['auth:account:imports:update']
  static override examples = examples('"shop.>" BUYER --local "seller.>"')
  static override args = sharedArgs
  static override flags = {operator: operatorFlag, ...importFlags}

  async run() {
    const {args, flags, account} = await this.parseAccount(AuthAccountImportsEdit)
    let imported = findShared(account.claims.nats, 'imports', args.subject)

    const changed = await changeAccount(this.reporter, account, ({nats}) => {
      const found = findShared(nats, 'imports', args.subject)
      imported = {...found}
      applyImportFlags(imported, flags)
      checkCycle(account, imported)

      const others = nats.imports?.filter((other) => other !== found)
      checkImport(others, imported)
      nats.imports = nats.imports?.map((other) => (other === found ? imported : other))
    })

    const shared = flags.local && describeSharedService(changed.claims.nats.imports, imported)
    if (shared) this.warn(shared)
    this.log(renderImport(imported, sourceName(account, imported)))
    this.changes.logOutcomeLast(`Import ${imported.subject} of account ${account.name} was updated`)
    return imported
  }
}
