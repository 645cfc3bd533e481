import {CliError} from '#core/base/errors.ts'
import {isObject, toJson} from '#core/base/json.ts'
import {type Row, renderRecord, type Section} from '#core/output/layout/record.ts'
import type {
  AccountClaims,
  ActivationClaims,
  AuthorizationRequestClaims,
  AuthorizationResponseClaims,
  Claims,
  OperatorClaims,
  Role,
  Type,
  UserLimits,
} from '../jwt/claims.ts'
import {readOriginalClaims} from '../jwt/jwt.ts'
import {readOutsideJwt} from '../store/store.ts'
import {findClaimsOrigin, renderHeadline, responseSections, userSections} from './explain.ts'
import {accountSections, shownTime} from './render.ts'
import {hideSecrets} from './secrets.ts'

/** The fields of `nats` that the view of each type shows. The rest are "Additional Settings". */
const SHOWN: {[type in Type]: string[]} = {
  operator: ['operator_service_urls', 'account_server_url', 'system_account', 'signing_keys'],
  account: ['description', 'limits', 'strict_signing_key_usage'],
  user: [
    'pub',
    'sub',
    'subs',
    'data',
    'payload',
    'bearer_token',
    'allowed_connection_types',
    'src',
    'times',
  ],
  activation: ['subject', 'kind'],
  authorization_request: ['user_nkey'],
  authorization_response: ['error', 'jwt'],
}
const ALWAYS_SHOWN = ['type', 'version', 'tags', 'issuer_account', 'public_key']

/** The other fields of `nats` depend on its type. */
type AnyClaims = Omit<Claims, 'nats'> & {nats: {[field: string]: unknown}}

/**
 * Decodes the first JWT in a text, without its secrets.
 *
 * @param where the name of the text in errors
 * @returns the claims as they were signed, and a function that renders them for people
 */
export function decodeJwt(
  text: string,
  where: string,
): {claims: AnyClaims; isVerified: boolean; render: () => string} {
  // These claims, which are rendered, are converted to the current version of the format.
  const {jwt, claims, isVerified} = readOutsideJwt(text, where)
  const render = () => {
    try {
      return renderClaims(hideSecrets(claims) as Claims)
    } catch (cause) {
      // Anybody can sign any content with a key of their own.
      if (!(cause instanceof TypeError || cause instanceof RangeError)) throw cause
      throw new CliError(`${where}: the JWT has invalid claims`, {
        hint: 'use --json to see the claims',
        cause,
      })
    }
  }
  return {
    claims: hideSecrets(readOriginalClaims(jwt)) as AnyClaims,
    isVerified,
    render,
  }
}

function renderClaims(claims: Claims): string {
  const origin = findClaimsOrigin(claims)
  const tokenRows: Row[] = [
    ['Id', claims.jti],
    ['Audience', claims.aud],
    ['Issued At', shownTime(claims.iat)],
    ['Expires', shownTime(claims.exp || undefined) ?? 'never'],
    ['Not Before', shownTime(claims.nbf || undefined)],
  ]

  const shown = [...ALWAYS_SHOWN, ...SHOWN[claims.nats.type]]
  const additional = Object.entries(claims.nats)
    .filter(([field]) => !shown.includes(field))
    .flatMap(([field, value]) => toRows(field, value))

  const sections = [
    {title: 'Token', rows: tokenRows},
    ...typeSections(claims, origin.role),
    ...unlessEmpty('Additional Settings', additional),
    ...unlessEmpty('Validation Issues', listIssues(claims, origin)),
  ]
  return renderRecord(renderHeadline(claims), sections)
}

function typeSections(claims: Claims, role?: Role): Section[] {
  const {name, iss, nats} = claims
  const configuration = (...rows: Row[]): Section => ({
    title: 'Configuration',
    rows: [
      ['Name', name],
      ['Issuer', iss],
      ['Issuer Account', nats.issuer_account],
      ['Tags', nats.tags],
      ...rows,
    ],
  })

  switch (nats.type) {
    case 'account':
      return accountSections(name ?? '', claims as Claims<AccountClaims>)
    case 'user': {
      const user = claims as Claims<UserLimits>
      const {bearer_token: isBearer = false} = role?.template ?? user.nats
      return [
        configuration(['Role', role?.role], ['Bearer Token', isBearer]),
        ...userSections(user),
      ]
    }
    case 'operator': {
      const operator = nats as OperatorClaims
      return [
        configuration(
          ['Service URL(s)', operator.operator_service_urls],
          ['Account Server', operator.account_server_url],
          ['System Account', operator.system_account ?? 'not set'],
          ['Signing Keys', operator.signing_keys],
        ),
      ]
    }
    case 'activation': {
      const {subject, kind} = (claims as Claims<ActivationClaims>).nats
      return [configuration(['Import Subject', subject], ['Import Type', kind])]
    }
    case 'authorization_request':
      return [configuration(['User NKey', (nats as AuthorizationRequestClaims).user_nkey])]
    case 'authorization_response':
      return [configuration(), ...responseSections(nats as AuthorizationResponseClaims)]
  }
}

/** A row with a line for each item of a list or field of an object; no row for an empty value. */
function toRows(label: string, value: unknown): Row[] {
  const toLine = (item: unknown) => (typeof item === 'string' ? item : toJson(item))
  const toLines = (item: unknown) => [item].flat().map(toLine)
  const isEmpty = (item: unknown) => ['{}', '[]', '""', 'null'].includes(toJson(item))

  if (isEmpty(value)) return []
  if (!isObject(value)) return [[label, toLines(value)]]

  // Names can be keys and subjects, which are too long for labels.
  const lines = Object.entries(value)
    .filter(([, inner]) => !isEmpty(inner))
    .map(([name, inner]) => `${name}: ${toLine(inner)}`)
  return lines.length > 0 ? [[label, lines]] : []
}

function listIssues({exp, nbf}: Claims, origin: ReturnType<typeof findClaimsOrigin>): Row[] {
  const now = Date.now() / 1000
  const issues: Row[] = []
  if (exp && exp <= now) issues.push(['Expired', `the JWT expired at ${shownTime(exp)}`])
  if (nbf && nbf > now) issues.push(['Not Yet Valid', `the JWT is valid from ${shownTime(nbf)}`])
  if (origin.revoked) {
    issues.push(['Revoked', `account ${origin.signer.account} has revoked the user`])
  }
  if (origin.isSignerRemoved) issues.push(['Signed by', origin.signedBy])
  return issues
}

const unlessEmpty = (title: string, rows: Row[]): Section[] =>
  rows.length > 0 ? [{title, rows}] : []
