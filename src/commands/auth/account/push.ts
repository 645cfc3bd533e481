// A push sends the JWT of an account from the store to the servers. It first looks up
// `serverVersion`, the JWT that it will replace, to warn and ask about what is lost.

import {UsageError} from '#core/base/errors.ts'
import {setKey} from '#core/base/objects.ts'
import {confirmationFlags, examples, Flags} from '#core/flags/flags.ts'
import {counted} from '#core/output/human.ts'
import {needsYesForSideEffects} from '#core/output/prompt/questions.ts'
import {describeDifferences} from '#topics/auth/differences.ts'
import {ResolverCommand} from '#topics/auth/resolver/command.ts'
import {findLostStreams} from '#topics/auth/resolver/lost-streams.ts'
import {
  chooseQuestionKind,
  describePushChanges,
  describeTakenBack,
  findTrustedKeys,
  isNewer,
  listDistrusting,
  listUnreviewedKeys,
} from '#topics/auth/resolver/push-review.ts'
import {
  type Audience,
  listAccountsOnlyOnServers,
  lookUp,
  type ResolvedAccount,
  type VersionOnServers,
} from '#topics/auth/resolver/resolver.ts'
import {
  checkRevocationsArrived,
  refuseDroppedRevocations,
} from '#topics/auth/resolver/revocations.ts'
import {
  checkAccepted,
  NO_STORING_RESOLVER,
  type Pushed,
  pushAndReport,
  type Target,
} from '#topics/auth/resolver/send-account.ts'
import {shownTime} from '#topics/auth/show/render.ts'
import {accountArg, chooseAccount, chooseOperator, operatorFlag} from '#topics/auth/store/select.ts'
import {type Account, listAccounts} from '#topics/auth/store/store.ts'
import {refuseCopies} from '#topics/auth/store/two-stores.ts'

type PushFlags = {all?: boolean; show?: boolean; force?: boolean; 'dry-run'?: boolean}

const isOnServers = (version: VersionOnServers): version is ResolvedAccount =>
  version !== undefined && version !== NO_STORING_RESOLVER

export default class AuthAccountPush extends ResolverCommand {
  readonly impact = 'writes'
  static override summary = 'Push an account to the servers'
  static override description =
    'Needs a user of the system account, and servers with the NATS resolver (`resolver: {type: full}`). Needs a confirmation to overwrite a newer version, or if the new limits delete or hide streams. It signs the account again if the servers require that. If the account was not edited here from the version on the servers, it shows what it replaces, needs a confirmation for an edit of another version or to add a signing key, and refuses to drop a revocation (8). The exit code is 9 if some servers rejected it or do not trust its signing key, and 1 if all did.'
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
    const {operator, accounts} = await this.selectAccounts(args.account, flags)
    refuseCopies(operator.name)

    this.changes.continueIfStdoutCloses()
    const audience = await this.findAudience(operator)
    const trusted = await findTrustedKeys(await this.servers())
    const target = {
      ...audience,
      trusted,
      reporter: this.reporter,
      log: (text: string) => this.log(text),
    }
    if (!trusted) this.inform('not checked: whether the servers trust the signing key')

    if (flags.all || flags['dry-run']) return this.pushDiffering(target, accounts, flags)
    return this.pushSingle(target, accounts[0]!, flags)
  }

  /** Returns all accounts of the operator with --all, and otherwise one. */
  private async selectAccounts(
    name: string | undefined,
    flags: {all?: boolean; operator?: string},
  ) {
    if (flags.all) {
      const operator = await chooseOperator(this.reporter, flags.operator)
      return {operator, accounts: listAccounts(operator)}
    }
    const account = await chooseAccount(this.reporter, name, flags.operator)
    return {operator: account.operator, accounts: [account]}
  }

  /** Pushes the account even if the servers already have this version. */
  private async pushSingle(target: Target, account: Account, flags: PushFlags) {
    const serverVersion = await lookUp(target, account.claims.sub)
    await refuseDroppedRevocations(target, account)
    const losesStreams = await this.warnOfLostStreams(account, serverVersion)
    const hasAsked =
      isOnServers(serverVersion) && (await this.confirmReplacement(account, serverVersion, flags))
    if (losesStreams && !hasAsked && needsYesForSideEffects()) {
      await this.changes.confirm(`Really push account ${account.name}?`, flags)
    }

    const result = await pushAndReport(target, account, serverVersion, flags)
    checkAccepted([result], result)
    await checkRevocationsArrived(target, account, result)
    return result
  }

  /** @returns whether the push deletes or hides streams */
  private async warnOfLostStreams(account: Account, serverVersion: VersionOnServers) {
    const {warnings, unchecked} = await findLostStreams(
      await this.servers(),
      account,
      serverVersion,
    )
    for (const warning of warnings) this.warn(warning)
    if (unchecked) {
      this.inform(`not checked: whether account ${account.name} loses streams: ${unchecked}`)
    }
    return warnings.length > 0
  }

  /**
   * Asks before replacing a newer version, or a different one that the account is not based on.
   *
   * @returns whether it has asked
   */
  private async confirmReplacement(
    account: Account,
    serverVersion: ResolvedAccount,
    flags: PushFlags,
  ): Promise<boolean> {
    const warnings = describeTakenBack(account, serverVersion)
    for (const warning of warnings) this.warn(warning)
    if (warnings.length > 0) {
      const lines = describeDifferences(serverVersion.claims, account.claims)
      for (const line of lines) this.inform(`the push changes ${line}`)
    }

    if (isNewer(serverVersion, account)) {
      return this.changes.confirm(
        `Replace a newer version of account ${account.name}, issued at ${shownTime(serverVersion.claims.iat)}?`,
        flags,
      )
    }
    // Somebody may have removed such a key on the servers, because it has leaked.
    const keys = listUnreviewedKeys(account, serverVersion)
    if (keys.length > 0) {
      const question = `Add ${counted(keys.length, 'signing key')} to the servers' version of account ${account.name}?`
      return this.changes.confirm(question, flags)
    }
    const kind = warnings.length > 0 && chooseQuestionKind(account, serverVersion)
    if (!kind) return false

    const question = `Replace the servers' version of account ${account.name}?`
    return this.changes.confirm(question, flags, {kind})
  }

  /** Shows how accounts differ on the servers. Unless it is a dry run, it asks and pushes them. */
  private async pushDiffering(target: Target, accounts: Account[], flags: PushFlags) {
    const {differences, differing} = await this.showDifferences(target, accounts, flags)
    for (const {account} of differing) await refuseDroppedRevocations(target, account)
    const onlyOnServers = flags.all ? await this.warnOfOnlyOnServers(target, accounts) : undefined
    const result = {differences, accounts: [] as Pushed[], only_on_servers: onlyOnServers}

    const effect = `${differing.length} of ${counted(accounts.length, 'account')}`
    if (flags['dry-run']) {
      return this.changes.preview(`push ${effect}`, result, differing.length > 0)
    }
    if (differing.length === 0) this.log('The servers have all accounts as they are in the store')
    else await this.changes.confirm(`Push ${effect}?`, flags)

    for (const {account, serverVersion} of differing) {
      result.accounts.push(await pushAndReport(target, account, serverVersion, flags))
    }
    checkAccepted(result.accounts, result)
    for (const {account} of differing) await checkRevocationsArrived(target, account, result)
    return result
  }

  private async showDifferences(target: Target, accounts: Account[], flags: PushFlags) {
    const differences: {[account: string]: string[]} = {}
    const differing: {account: Account; serverVersion: VersionOnServers}[] = []
    for (const account of accounts) {
      const serverVersion = await lookUp(target, account.claims.sub)
      const distrusting = listDistrusting(account, target.trusted).join(', ')
      if (distrusting) {
        this.warn(`the signing key of account ${account.name} is unknown to ${distrusting}`)
      }

      const lines = describePushChanges(account, serverVersion)
      if (lines.length === 0) continue

      setKey(differences, account.name, lines)
      differing.push({account, serverVersion})
      this.changes.show([`Account ${account.name}`, ...lines].join('\n  '), flags)
      if (isOnServers(serverVersion)) {
        for (const warning of describeTakenBack(account, serverVersion)) this.warn(warning)
      }
      await this.warnOfLostStreams(account, serverVersion)
    }
    return {differences, differing}
  }

  /** Returns the accounts that the store lacks, or undefined if the user may not list them. */
  private async warnOfOnlyOnServers(audience: Audience, accounts: Account[]) {
    const others = await listAccountsOnlyOnServers(
      audience,
      accounts.map(({claims}) => claims.sub),
    )
    if (!others) this.inform('not checked: whether the servers have other accounts')
    for (const {name = 'without a name', public_key: key} of others ?? []) {
      this.warn(`the account ${name} (${key}) exists only on the servers, and its users can log in`)
    }
    return others
  }
}
