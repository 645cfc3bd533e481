import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {examples, Flags, forceOverrideFlag, positiveDuration, textFlag} from '#core/flags/flags.ts'
import {checkSubject, covers} from '#core/message/subject.ts'
import {findExported, sharedArgs} from '#topics/auth/change/exports.ts'
import {signActivation} from '#topics/auth/change/imports.ts'
import {AccountCommand} from '#topics/auth/command.ts'
import {writeNew} from '#topics/auth/files.ts'
import {findAccountKey, operatorFlag} from '#topics/auth/store/select.ts'

export default class AuthAccountExportsActivation extends AccountCommand {
  readonly impact = 'reads'
  static override summary = 'Create an activation token for an export'
  static override description =
    'The other account need not be in the store. Its owner passes the token to `nats auth account imports add --activation`.'
  static override examples = examples('secret.get OTHER --target-account BUYER --output buyer.jwt')
  static override args = sharedArgs
  static override flags = {
    operator: operatorFlag,
    'target-account': Flags.string({
      required: true,
      helpValue: 'ACCOUNT',
      summary: 'Account that may import: its public key, or its name in the store',
    }),
    subject: textFlag('SUBJECT', 'Limit the token to this part of an export with wildcards'),
    expiry: positiveDuration({summary: 'How long the token is valid (default: always)'}),
    output: textFlag('FILE', 'Write to this file instead of stdout'),
    force: forceOverrideFlag('Replace an existing --output file'),
  }

  async run() {
    const {args, flags, account} = await this.parseAccount(AuthAccountExportsActivation)
    this.checkOutputFile(flags.output)
    const exported = findExported(account.claims.nats, args.subject)
    const {subject = exported.subject} = flags
    checkSubject(subject, '--subject', {wildcards: true})
    if (!covers(exported.subject, subject)) {
      throw new UsageError(
        `--subject: ${quote(subject)} is not a subset of ${quote(exported.subject)}`,
      )
    }
    if (!exported.token_req) {
      const hint = 'to require a token, use nats auth account exports edit --activation'
      throw new UsageError(`every account may import ${exported.subject} without a token`, hint)
    }

    const target = findAccountKey(account.operator, flags['target-account'])
    const expires = flags.expiry && Math.ceil((Date.now() + flags.expiry) / 1000)
    const token = signActivation(account, {...exported, subject}, target, expires)

    if (flags.output === undefined) this.log(token)
    else writeNew(flags.output, `${token}\n`, flags.force)
    return {subject, account: target, expires, token}
  }
}
