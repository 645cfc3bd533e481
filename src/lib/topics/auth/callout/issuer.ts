import type {KeyPair} from '@nats-io/nkeys'
import {CliError, UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {signJwt} from '../jwt/jwt.ts'
import {kindOfKey, requireSeed} from '../jwt/nkeys.ts'
import {findRole} from '../store/select.ts'
import {
  type Account,
  findPlainSigner,
  listAccounts,
  type Operator,
  signerAmong,
} from '../store/store.ts'
import type {Grant} from './grant.ts'
import type {OpenedRequest} from './request.ts'
import {signResponse, UNLIMITED_USER} from './response.ts'
import {type ClientName, checkNameForRole} from './role-name.ts'

type NamedGrant = Grant & ClientName & {account: string}

/** Signs for a callout, in one of the two modes of a server. Both throw a CliError if they cannot. */
export type Issuer = {
  signUser(opened: OpenedRequest, grant: NamedGrant): string
  signResponse(opened: OpenedRequest, verdict: Parameters<typeof signResponse>[1]): string
}

/** `signJwt` fills in `iss`. */
const toClaims = ({request}: OpenedRequest, {name, expires}: Grant) => ({
  iss: '',
  sub: request.user_nkey,
  name,
  exp: expires,
})

/** For a server with `auth_callout` in its configuration. */
export function createConfigIssuer(key: KeyPair): Issuer {
  if (kindOfKey(key.getPublicKey()) !== 'account') {
    throw new UsageError('--issuer is not an account key', 'create one: nats auth nkey gen account')
  }
  requireSeed(key, 'sign')

  return {
    signUser(opened, grant) {
      if (opened.issuer !== key.getPublicKey()) {
        throw new CliError(`--issuer is not the issuer of the server, ${opened.issuer}`)
      }
      const nats = {type: 'user' as const, ...UNLIMITED_USER, ...grant.permissions}
      return signJwt({...toClaims(opened, grant), aud: grant.account, nats}, key)
    },
    signResponse: ({request}, verdict) => signResponse(request, verdict, key),
  }
}

/**
 * For a server in operator mode. The store is read for each request, so that edits apply at once.
 *
 * @param role of the admitted users
 */
export function createOperatorIssuer(operator: Operator, role: string | undefined): Issuer {
  const findAccount = (wanted: string): Account => {
    const found = listAccounts(operator).find(({name, claims}) =>
      [name, claims.sub].includes(wanted),
    )
    if (found) return found
    throw new CliError(`operator ${operator.name} has no account ${quote(wanted)}`)
  }

  return {
    signUser(opened, grant) {
      const account = findAccount(grant.account)
      const chosen = role === undefined ? undefined : findRole(account, role)
      if (chosen?.template && grant.permissions) {
        throw new CliError(`the role ${role} sets the permissions, so the command cannot set them`)
      }
      if (chosen?.template) checkNameForRole(grant, chosen.template)

      const key = chosen
        ? signerAmong([chosen.key], `account ${account.name}`)
        : findPlainSigner(account)
      const {sub} = account.claims
      const nats = {
        type: 'user' as const,
        issuer_account: key.getPublicKey() === sub ? undefined : sub,
        ...(chosen?.template ? {} : {...UNLIMITED_USER, ...grant.permissions}),
      }
      return signJwt({...toClaims(opened, grant), nats}, key)
    },
    signResponse: ({request, issuer}, verdict) =>
      signResponse(request, verdict, findPlainSigner(findAccount(issuer)), issuer),
  }
}
