import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {setKey} from '#core/base/objects.ts'
import {confirmationFlags, examples, Flags} from '#core/flags/flags.ts'
import {counted} from '#core/output/human.ts'
import {describeDifferences} from '#topics/auth/differences.ts'
import {ResolverCommand} from '#topics/auth/resolver/command.ts'
import {
  checkSigner,
  choosePushQuestion,
  comparePushed,
  describeTakenBack,
  findTrustedKeys,
  isNewer,
  listDistrusting,
  type TrustedKeys,
} from '#topics/auth/resolver/push-review.ts'
import {
  needsReissue,
  reissue,
  suggestReissue,
  undoesRevocation,
  withKeptRevocation,
  withLateDeletion,
  withSigningError,
} from '#topics/auth/resolver/reissue.ts'
import {
  type Audience,
  listOthers,
  lookUp,
  push,
  type ResolvedAccount,
  type StoredVersion,
  type Update,
} from '#topics/auth/resolver/resolver.ts'
import {shownTime} from '#topics/auth/show/render.ts'
import {accountArg, chooseAccount, chooseOperator, operatorFlag} from '#topics/auth/store/select.ts'
import {type Account, listAccounts} from '#topics/auth/store/store.ts'
import {refuseCopies} from '#topics/auth/store/two-stores.ts'

type Pushed = {name: string; public_key: string; kept: boolean; servers: Update[]}
type Target = Audience & {trusted?: TrustedKeys}
type Options = {all?: boolean; show?: boolean; force?: boolean; 'dry-run'?: boolean}

export default class AuthAccountPush extends ResolverCommand {
  readonly impact = 'writes'
  static override summary = 'Push an account to the servers'
  static override description =
    'Needs a user of the system account, and servers with the NATS resolver (`resolver: {type: full}`). Asks before overwriting a newer version, and signs the account again if the servers require that. --all does not sign an account again if that would undo a revocation. If the account was not edited here from the version on the servers, it shows what it replaces, and asks in a terminal. The exit code is 9 if some servers rejected it or do not trust its signing key, and 1 if all did.'
  static override examples = examples('SHOP --context ACME-sys', '--all --force --context ACME-sys')
  static override args = {account: accountArg}
  static override flags = {
    operator: operatorFlag,
    all: Flags.boolean({
      char: 'A',
      summary: 'Show which accounts differ, and push them after confirmation',
    }),
    show: Flags.boolean({summary: 'Print the JWT as well'}),
    ...confirmationFlags,
  }

  /** With `--all` or `--dry-run`, `differences` and a list of `accounts`; with `--all` also `only_on_servers`. */
  async run() {
    const {args, flags} = await this.parse(AuthAccountPush)
    if (flags.all && args.account !== undefined) throw new UsageError('give an account or --all')
    const chosen = flags.all
      ? undefined
      : await chooseAccount(this.reporter, args.account, flags.operator)
    const operator = chosen?.operator ?? (await chooseOperator(this.reporter, flags.operator))
    const accounts = chosen ? [chosen] : listAccounts(operator)
    refuseCopies(operator.name)

    this.changes.continueIfStdoutCloses()
    const audience: Target = await this.findAudience(operator)
    audience.trusted = await findTrustedKeys(await this.servers())
    if (!audience.trusted) this.inform('not checked: whether the servers trust the signing key')
    if (flags.all || flags['dry-run']) return this.pushDiffering(audience, accounts, flags)

    const account = accounts[0]!
    const before = await lookUp(audience, account.claims.sub)
    if (before && before !== 'memory') await this.confirmReplacement(account, before, flags)

    const result = await this.pushOne(audience, account, before, flags)
    checkAccepted([result], result)
    return result
  }

  private async confirmReplacement(account: Account, before: ResolvedAccount, flags: Options) {
    const warnings = describeTakenBack(account, before)
    for (const warning of warnings) this.warn(warning)
    if (warnings.length > 0) {
      const lines = describeDifferences(before.claims, account.claims)
      for (const line of lines) this.inform(`the push changes ${line}`)
    }

    if (isNewer(before, account)) {
      await this.changes.confirm(
        `Replace a newer version of account ${account.name}, issued at ${shownTime(before.claims.iat)}?`,
        flags,
      )
    } else if (warnings.length > 0) {
      // A script is only warned: its own changes look the same if nsc or git brought them.
      const question = `Replace the servers' version of account ${account.name}?`
      await this.changes.confirm(question, flags, {kind: choosePushQuestion(account, before)})
    }
  }

  private async findOthers(audience: Audience, accounts: Account[]) {
    const others = await listOthers(
      audience,
      accounts.map(({claims}) => claims.sub),
    )
    if (!others) this.inform('not checked: whether the servers have other accounts')
    for (const {name = 'without a name', public_key: key} of others ?? []) {
      this.warn(`the account ${name} (${key}) exists only on the servers, and its users can log in`)
    }
    return others
  }

  private async pushDiffering(audience: Target, accounts: Account[], flags: Options) {
    const differences: {[account: string]: string[]} = {}
    const differing: {account: Account; before: StoredVersion}[] = []
    for (const account of accounts) {
      const before = await lookUp(audience, account.claims.sub)
      const distrusting = listDistrusting(account, audience.trusted).join(', ')
      if (distrusting) {
        this.warn(`the signing key of account ${account.name} is unknown to ${distrusting}`)
      }

      const lines = comparePushed(account, before)
      if (lines.length === 0) continue

      setKey(differences, account.name, lines)
      differing.push({account, before})
      this.changes.show([`Account ${account.name}`, ...lines].join('\n  '), flags)
      if (before && before !== 'memory') {
        for (const warning of describeTakenBack(account, before)) this.warn(warning)
      }
    }

    const others = flags.all ? await this.findOthers(audience, accounts) : undefined
    const result = {differences, accounts: [] as Pushed[], only_on_servers: others}
    const effect = `${differing.length} of ${counted(accounts.length, 'account')}`
    if (flags['dry-run']) {
      return this.changes.preview(`push ${effect}`, result, differing.length > 0)
    }
    if (differing.length === 0) this.log('The servers have all accounts as they are in the store')
    else await this.changes.confirm(`Push ${effect}?`, flags)

    for (const {account, before} of differing) {
      result.accounts.push(await this.pushOne(audience, account, before, flags))
    }
    checkAccepted(result.accounts, result)
    return result
  }

  private async pushOne(
    audience: Target,
    account: Account,
    before: StoredVersion,
    flags: Options,
  ): Promise<Pushed> {
    const {name, claims} = account
    const {names} = audience
    const kept = before !== 'memory'
    let updates = await this.send(audience, account, flags)
    if (flags.all && undoesRevocation(account, before)) {
      updates = withKeptRevocation(updates, account)
    }

    // With --all or a newer version, the user has answered a question by now.
    const isConfirmed = flags.force || flags.all || isNewer(before, account)
    if (isConfirmed && needsReissue(updates, !flags.all)) {
      const signed = await reissue(audience, account, updates, before).catch((error) => {
        updates = withSigningError(updates, error)
      })
      if (signed) {
        this.inform(`signed account ${name} again, because the servers refuse an older JWT`)
        updates = withLateDeletion(await this.send(audience, signed, flags))
      }
    }

    const failed = updates.filter(({ok}) => !ok)
    for (const {server, ok, message} of updates) {
      this.log(ok ? `✓ Update completed on ${server}` : `X Update failed on ${server}: ${message}`)
    }

    this.log(
      `\nSuccess ${updates.length - failed.length} Failed ${failed.length} Expected ${names.length}`,
    )

    if (!kept) {
      this.inform(
        'no server has a resolver that stores accounts: after a restart, only the accounts in resolver_preload remain',
      )
    }

    return {name, public_key: claims.sub, kept, servers: updates}
  }

  private async send(audience: Target, account: Account, flags: Options): Promise<Update[]> {
    const {name, jwt, claims} = account
    if (flags.show) this.log(`Account JWT for ${name}\n\n${jwt}\n`)
    this.log(`Updating account ${name} (${claims.sub}) on ${audience.names.length} server(s)\n`)
    const responses = await push(audience, jwt, claims.sub)
    return responses.map((update) => checkSigner(update, account, audience.trusted))
  }
}

function checkAccepted(pushed: Pushed[], result: object): void {
  const updates = pushed.flatMap(({servers}) => servers)
  const failed = updates.filter(({ok}) => !ok)
  if (failed.length === 0) return

  const exitCode = failed.length < updates.length ? ExitCode.Partial : ExitCode.Failed
  const where = [...new Set(failed.map(({server}) => server))].join(', ')
  const what = pushed.length > 1 ? 'some accounts were' : 'the account was'
  throw new CliError(`${what} not updated on ${where}`, {
    exitCode,
    result,
    hint: suggestReissue(failed),
  })
}
