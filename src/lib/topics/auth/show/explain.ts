import {duration} from '#core/output/human.ts'
import {type Row, renderRecord, type Section} from '#core/output/layout/record.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {applyToUser} from '../access/applied.ts'
import {hasPermissions, permissionSections} from '../account/user-limits.ts'
import type {
  AccountClaims,
  AuthorizationResponseClaims,
  Claims,
  OperatorClaims,
  Role,
  UserLimits,
} from '../jwt/claims.ts'
import {isCurrent, type ReadJwt} from '../jwt/jwt.ts'
import {
  type Account,
  ignoreBroken,
  isRevoked,
  isScoped,
  listAccounts,
  listOperators,
  listRoles,
  listUserSigners,
  readOutsideJwt,
} from '../store/store.ts'
import {warnAboutCopies} from '../store/two-stores.ts'
import {appliedSections, calloutRow, renderAccountClaims, shownTime} from './render.ts'
import {hideSecrets} from './secrets.ts'

type SignerNames = {operator?: string; account?: string; role?: string}

/**
 * Searches the store for the issuer of a JWT. `signer` is empty if it is not found. An account is
 * found by its public key, even if it no longer has the key that signed.
 */
function findSigner({iss, nats}: Claims): {account?: Account; role?: Role; signer: SignerNames} {
  for (const operator of listOperators(ignoreBroken)) {
    if ([operator.claims.sub, ...(operator.claims.nats.signing_keys ?? [])].includes(iss)) {
      return {signer: {operator: operator.name}}
    }

    const account = listAccounts(operator, ignoreBroken).find(
      ({claims}) => claims.sub === (nats.issuer_account ?? iss),
    )
    const role = account && listRoles(account).find(({key}) => key === iss)
    if (account) {
      return {
        account,
        role,
        signer: {operator: operator.name, account: account.name, role: role?.role},
      }
    }
  }
  return {signer: {}}
}

function describeValidity({nbf, exp}: Claims): string {
  const msUntil = (seconds: unknown) => Number(seconds) * 1000 - Date.now()
  if (nbf !== undefined && msUntil(nbf) > 0) {
    return `from ${shownTime(nbf)} on, in ${duration(msUntil(nbf))}`
  }
  if (!exp) return 'always'

  const left = msUntil(exp)
  return left > 0
    ? `until ${shownTime(exp)}, for ${duration(left)}`
    : `no longer: it expired ${duration(-left)} ago, at ${shownTime(exp)}`
}

type Explanation = {
  type: string
  name: string
  public_key: string
  signed_by: SignerNames & {public_key: string}
  /** False if the store lacks the post-quantum key of the signer. */
  signature_checked: boolean
  valid: boolean
  revoked?: boolean
  permissions?: UserLimits | Claims<UserLimits>['nats']
  claims: Claims<OperatorClaims | AccountClaims | UserLimits>
}

/** What the store knows about a JWT: who signed it, and whether servers still accept that. */
export function findClaimsOrigin(claims: Claims) {
  const {signer, role, account} = findSigner(claims)
  const {iss, nats} = claims
  const names = [
    signer.role && `role ${signer.role}`,
    signer.account && `account ${signer.account}`,
    signer.operator && `operator ${signer.operator}`,
  ]

  const isSignerRemoved =
    nats.type === 'user' && account !== undefined && !listUserSigners(account).includes(iss)
  // For example, `role admin of account APP of operator ACME`.
  const signedBy = isSignerRemoved
    ? `a key that account ${account.name} no longer has: servers reject it`
    : names.filter(Boolean).join(' of ') || 'an unknown key'

  const revoked =
    nats.type === 'user' &&
    account !== undefined &&
    isRevoked({claims: claims as Claims<UserLimits>, account})
  return {signer, account, role, signedBy, isSignerRemoved, revoked}
}

/** The limits and permissions that apply to a user: its own, its role's, or the defaults. */
export function userSections(user: Claims<UserLimits>): Section[] {
  const {account, role} = findSigner(user)
  if (account && (role || !isScoped(user))) {
    return appliedSections(applyToUser({claims: user, account}))
  }
  if (!isScoped(user)) {
    const defaultsNote = 'default permissions of the account would apply, but it is not stored here'
    return permissionSections(user.nats, hasPermissions(user.nats) ? undefined : defaultsNote)
  }
  return [
    {
      title: 'Permissions',
      rows: [['Role', 'the account sets the permissions, and is not stored here']],
    },
  ]
}

/** The verdict of an auth callout: its error, or the user that it admits. */
export function responseSections({error, jwt}: AuthorizationResponseClaims): Section[] {
  if (error || !jwt) return [{title: 'Refused', rows: [['Error', error || 'no reason']]}]

  const {claims} = readOutsideJwt<UserLimits>(jwt, 'the user in the response', 'user')
  const {signer} = findClaimsOrigin(claims)
  const rows: Row[] = [
    ['User', claims.name || claims.sub],
    ['Account', claims.aud ?? signer.account ?? claims.nats.issuer_account ?? claims.iss],
    ['Valid', describeValidity(claims)],
  ]
  return [{title: 'Admitted', rows}, ...userSections(claims)]
}

/** `User alice (UA…)` */
export function renderHeadline({name, sub, nats}: Claims): string {
  const kind = nats.type.split('_').map((word) => word.charAt(0).toUpperCase() + word.slice(1))
  return [...kind, name, `(${sub})`].filter(Boolean).join(' ')
}

/** Explains the permissions, validity and signer of a JWT, as text and as JSON. */
export function explainClaims(
  {claims, isVerified}: ReadJwt<unknown>,
  reporter: Reporter,
): {text: string; result: Explanation} {
  const {signer, account, signedBy, isSignerRemoved, revoked} = findClaimsOrigin(claims)
  if (signer.operator) warnAboutCopies(signer.operator, reporter)
  const {sub, iss, name = '', iat, nats} = claims
  const about: Row[] = [
    ['Signed by', [iss, signedBy]],
    ['Issued', shownTime(iat)],
    ['Valid', describeValidity(claims)],
  ]

  const valid = isCurrent(claims)
  const result = {
    type: nats.type,
    name,
    public_key: sub,
    signed_by: {public_key: iss, ...signer},
    signature_checked: isVerified,
    valid,
    claims: hideSecrets(claims) as Claims,
  }
  if (nats.type === 'account') {
    return {text: renderAccountClaims(name, claims as Claims<AccountClaims>, about), result}
  }

  const headline = renderHeadline(claims)
  if (nats.type === 'authorization_response') {
    const sections = responseSections(nats as AuthorizationResponseClaims)
    return {text: renderRecord(headline, [{rows: about}, ...sections]), result}
  }
  if (nats.type !== 'user') {
    const {operator_service_urls: urls, signing_keys: keys} = nats as OperatorClaims
    const rows: Row[] = [...about, ['Service URL(s)', urls], ['Signing Keys', keys]]
    return {text: renderRecord(headline, [{rows}]), result}
  }

  const user = claims as Claims<UserLimits>
  const permissions = account ? applyToUser({claims: user, account}).effective : user.nats
  const rows: Row[] = [
    ...about,
    ['Revoked', revoked || undefined],
    ...(account ? [calloutRow({claims: user, account})] : []),
    ['Tags', nats.tags],
    ['Bearer Token', permissions.bearer_token ?? false],
  ]

  return {
    text: renderRecord(headline, [{rows}, ...userSections(user)]),
    result: {...result, valid: valid && !revoked && !isSignerRemoved, revoked, permissions},
  }
}
