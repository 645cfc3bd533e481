import {getIdentityKey} from '../jwt/claims.ts'
import {listSigningKeys} from './select.ts'
import {type Account, hasKey, listAccounts, listUsers, type Operator} from './store.ts'

/** A key that a JWT of the store names. */
export type KeyUse = {
  /** `account SHOP` */
  owner: string
  purpose: string
  public_key: string
  seed_in_store: boolean
}

const use = (owner: string, purpose: string, key: string): KeyUse => ({
  owner,
  purpose,
  public_key: key,
  seed_in_store: hasKey(key),
})

export function listAccountKeys(account: Account): KeyUse[] {
  const owner = `account ${account.name}`
  const {xkey} = account.claims.nats.authorization ?? {}
  return [
    use(owner, 'identity', getIdentityKey(account.claims)),
    ...listSigningKeys(account).map(({key, role}) =>
      use(owner, role ? `role ${role}` : 'signing', key),
    ),
    ...(xkey ? [use(owner, 'callout encryption', xkey)] : []),
    ...listUsers(account).map(({name, claims}) =>
      use(`user ${name} of ${account.name}`, 'identity', claims.sub),
    ),
  ]
}

/** The keys of an operator, its accounts and their users. */
export function listOperatorKeys(operator: Operator): KeyUse[] {
  const owner = `operator ${operator.name}`
  const {sub, nats} = operator.claims
  return [
    use(owner, 'identity', sub),
    ...(nats.signing_keys ?? []).map((key) => use(owner, 'signing', key)),
    ...listAccounts(operator).flatMap(listAccountKeys),
  ]
}
