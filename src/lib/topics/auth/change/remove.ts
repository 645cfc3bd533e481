import {rmSync} from 'node:fs'
import {dirname} from 'node:path'
import {counted} from '#core/output/human.ts'
import type {KeyUse} from '../store/keys.ts'
import {
  type Account,
  credsFile,
  hasKey,
  keysFolder,
  type Operator,
  type User,
} from '../store/store.ts'
import {withStoreLock} from './change.ts'

/**
 * Removes the folder of an account or operator. Seeds stay, and so does a credentials file that has
 * the only copy of one.
 */
export const removeFolder = (owner: Operator | Account, users: User[]): Promise<void> =>
  withStoreLock('operator' in owner ? owner.operator.name : owner.name, () => {
    // Without its JWT, other processes no longer see the rest.
    rmSync(owner.file, {force: true})
    rmSync(dirname(owner.file), {recursive: true, force: true})
    for (const {name, account, claims} of users) {
      const file = credsFile(account.operator.name, account.name, name)
      if (hasKey(claims.sub)) rmSync(file, {force: true})
    }
  })

export const describeKeptSeeds = (keys: KeyUse[]): string =>
  `${counted(keys.filter((key) => key.seed_in_store).length, 'seed')} kept in ${keysFolder()}`

/** The names of the accounts that import from one. */
export const listImporters = ({claims}: Account, accounts: Account[]): string[] =>
  accounts
    .filter((other) => other.claims.nats.imports?.some(({account}) => account === claims.sub))
    .map(({name}) => name)
