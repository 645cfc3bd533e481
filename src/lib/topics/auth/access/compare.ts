import type {Account, User} from '../store/store.ts'
import {compareAccounts} from './account.ts'
import {type Effect, prefixWithOwner} from './effect.ts'
import {compareNewUser, compareRemovedUser, compareUsers} from './user.ts'

/** A user can also be added or removed. */
type Change =
  | {before: Account; after: Account}
  | {before?: User; after: User}
  | {before: User; after?: undefined}

const isOfAccount = (change: Change): change is {before: Account; after: Account} =>
  change.after !== undefined && 'operator' in change.after

/**
 * Works out what a change allows that was not allowed before. Everything that edits, removes,
 * imports or pushes an account or a user passes through here.
 */
export function compareAccess(change: Change): Effect[] {
  if (isOfAccount(change)) {
    return prefixWithOwner(
      `account ${change.after.name}`,
      compareAccounts(change.before, change.after),
    )
  }

  const title = ({name, account}: User) => `user ${name} of account ${account.name}`
  const {before, after} = change
  if (!after) return prefixWithOwner(title(before), compareRemovedUser(before))
  return prefixWithOwner(title(after), before ? compareUsers(before, after) : compareNewUser(after))
}
