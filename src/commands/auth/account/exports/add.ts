import {UsageError} from '#core/base/errors.ts'
import {Args, examples, Flags} from '#core/flags/flags.ts'
import {checkSubject} from '#core/message/subject.ts'
import {changeAccount} from '#topics/auth/change/change.ts'
import {
  applyExportFlags,
  exportFlags,
  renderExport,
  withExport,
} from '#topics/auth/change/exports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import type {Export} from '#topics/auth/jwt/claims.ts'
import {accountArg, operatorFlag} from '#topics/auth/store/select.ts'

const RESPONSES: Record<string, string> = {one: 'Singleton', many: 'Stream', chunked: 'Chunked'}

export default class AuthAccountExportsAdd extends AccountCommand {
  readonly impact = 'writes'
  static override summary = 'Export a subject to other accounts'
  static override description =
    'Other accounts receive messages of an exported stream, and send requests to an exported service.'
  static override aliases = [
    'auth:account:exports:new',
    'auth:account:exports:a',
    'auth:account:exports:n',
  ]
  static override examples = examples(
    'news "news.>" SHOP',
    'prices "prices.get" SHOP --service --activation',
  )
  static override args = {
    name: Args.string({required: true, description: 'Name of the export'}),
    subject: Args.string({
      required: true,
      description: 'Subjects to export; * and > are wildcards',
    }),
    account: accountArg,
  }
  static override commonFlags = ['service', 'responses', 'description', 'activation']
  static override flags = {
    operator: operatorFlag,
    service: Flags.boolean({summary: 'Export a service instead of a stream of messages'}),
    responses: Flags.string({
      options: Object.keys(RESPONSES),
      summary: 'Number of replies to a request (default: one)',
    }),
    ...exportFlags,
  }

  async run() {
    const {args, flags, account} = await this.parseAccount(AuthAccountExportsAdd)
    if (flags.responses !== undefined && !flags.service) {
      throw new UsageError('--responses applies only to services', 'add --service')
    }
    const exported: Export = {
      name: args.name,
      subject: args.subject,
      type: flags.service ? 'service' : 'stream',
    }
    if (flags.responses !== undefined) exported.response_type = RESPONSES[flags.responses]
    // The flags refer to the subject, so an invalid one is reported first.
    checkSubject(exported.subject, 'SUBJECT', {wildcards: true})
    applyExportFlags(exported, flags)

    await changeAccount(this.reporter, account, ({nats}) => {
      nats.exports = withExport(nats.exports, exported)
    })

    this.log(renderExport(exported))
    this.changes.logOutcomeLast(`Export ${exported.subject} was added to account ${account.name}`)
    return exported
  }
}
