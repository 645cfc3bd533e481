import {isSystem, selectedOperator} from '#topics/auth/store/select.ts'
import {
  type Account,
  ignoreBroken,
  listAccounts,
  listOperators,
  listRoles,
  listUsers,
} from '#topics/auth/store/store.ts'
import type {GivenWords} from './line.ts'
import type {Candidate} from './shells.ts'

/** The accounts of the operator on the command line or the selected one, or all accounts. */
function accounts({'--operator': flag, operator: arg, account}: GivenWords): Account[] {
  const wanted = [flag, arg].flat().at(-1) ?? selectedOperator()
  const all = listOperators(ignoreBroken)
  const chosen = all.filter(({name}) => name === wanted)
  const found = (chosen.length > 0 ? chosen : all).flatMap((operator) =>
    listAccounts(operator, ignoreBroken),
  )
  const named = found.filter(({name}) => account?.includes(name))
  return named.length > 0 ? named : found
}

/** Names in the store of operators, accounts and users. */
export const authNames = {
  operator: (): Candidate[] =>
    listOperators(ignoreBroken).map(({name, claims}) => ({value: name, about: claims.sub})),
  'auth account': (given: GivenWords): Candidate[] =>
    accounts({...given, account: []}).map((account) => ({
      value: account.name,
      about: isSystem(account) ? 'system account' : `${account.operator.name}`,
    })),
  user: (given: GivenWords): Candidate[] =>
    accounts(given).flatMap((account) =>
      listUsers(account, ignoreBroken).map(({name}) => ({
        value: name,
        about: `account ${account.name}`,
      })),
    ),
  role: (given: GivenWords): Candidate[] =>
    accounts(given).flatMap((account) =>
      listRoles(account).map(({role, description}) => ({value: role, about: description})),
    ),
}
