// An operator signs accounts, and an account signs users. Each is a JWT, whose content is called
// its claims. `jwt/` signs and reads claims, and `store/` keeps them with their keys in the folders
// of nsc. `account/` turns flags into claims, `change/` edits and saves them, `access/` works out
// what a change permits or forbids, and `show/` prints them. `resolver/` pushes accounts to
// servers, `callout/` is the auth callout service, and `init/` sets up an operator for `auth init`.

import type {KeyPair} from '@nats-io/nkeys'
import type {Interfaces} from '@oclif/core'
import {NatsCommand} from '#core/command.ts'
import {describeImportConflict, type PlannedImport, saveImport} from './change/import.ts'
import {chooseAccount, operatorFlag} from './store/select.ts'

/** The base of commands for one account. */
export abstract class AccountCommand extends NatsCommand {
  static override flags = {operator: operatorFlag}

  /** Parses the command line, and finds the account. */
  protected async parseAccount<F extends {operator?: string}, A extends {account?: string}>(
    options: Interfaces.Input<F, object, A>,
  ) {
    const {args, flags} = await this.parse(options)
    return {args, flags, account: await chooseAccount(this.reporter, args.account, flags.operator)}
  }

  /** Saves a JWT from outside. Asks before it replaces another version. */
  protected async store(plan: PlannedImport, flags: {force?: boolean}, keys: KeyPair[] = []) {
    if (plan.differences.length > 0) {
      this.changes.show(describeImportConflict(plan), flags)
      for (const gain of plan.gains) this.warn(gain)
      await this.changes.confirm(`Replace the stored ${plan.title}?`, flags)
    }

    await saveImport(plan, keys)
    if (plan.warning) this.warn(plan.warning)
  }
}
