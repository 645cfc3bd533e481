import {isDeepStrictEqual} from 'node:util'
import {quote} from '#core/base/text.ts'
import {covers} from '#core/message/subject.ts'
import type {AccountClaims, Export, Mapping, Revocations} from '../jwt/claims.ts'
import {type Effect, impliedEffect, namedEffect, prefixWithOwner} from './effect.ts'

/** Compares the exports, imports and mappings of an account. */
export function compareSharing(before: AccountClaims, after: AccountClaims): Effect[] {
  const exports = (after.exports ?? []).flatMap((exported) => {
    const old = before.exports?.find(
      ({type, subject}) => type === exported.type && covers(subject, exported.subject),
    )
    return prefixWithOwner(`export ${quote(exported.subject)}`, compareExport(old, exported))
  })

  const imports = (after.imports ?? []).flatMap(({type, account, subject, share}) => {
    const old = before.imports?.find(
      (one) => one.type === type && one.account === account && covers(one.subject, subject),
    )
    if (!old) return namedEffect(`${quote(subject)} is now imported`)
    return share && !old.share
      ? namedEffect(`import ${quote(subject)} now shares client details`)
      : []
  })

  const earlier = new Map(Object.entries(before.mappings ?? {}))
  const subjects = (targets: Mapping[] = []) => targets.map(({subject}) => subject)
  const mappings = Object.entries(after.mappings ?? {})
    .filter(([source, to]) => !isDeepStrictEqual(subjects(earlier.get(source)), subjects(to)))
    .map(([source]) => namedEffect(`${quote(source)} is now mapped to other subjects`))
  return [...exports, ...imports, ...mappings]
}

/** Servers only look for an activation token if the export has no token position (`checkAuth`). */
const needsActivation = ({token_req, account_token_position}: Export) =>
  token_req && !account_token_position

function compareExport(before: Export | undefined, after: Export): Effect[] {
  const isIgnored = after.token_req && !needsActivation(after)
  const ignored = impliedEffect('with a token position, servers do not ask for an activation token')
  if (!before) return [namedEffect('it is new'), ...(isIgnored ? [ignored] : [])]

  const effects = listUndone(before.revocations, after.revocations).map((key) =>
    namedEffect(`the revocation of ${key === '*' ? 'all activation tokens' : key} is undone`),
  )
  if (isIgnored && (needsActivation(before) || !before.token_req)) effects.push(ignored)
  if (needsActivation(before) && !after.token_req) {
    effects.push(namedEffect('it no longer needs an activation token'))
  }
  const position = before.account_token_position
  if (position && position !== after.account_token_position) {
    effects.push(
      namedEffect(`token ${position} no longer has to be the key of the importing account`),
    )
  }
  return effects
}

/** The keys, or `*`, for which JWTs that were revoked are valid again. */
export const listUndone = (before: Revocations = {}, after: Revocations = {}): string[] =>
  Object.entries(before)
    .filter(([key, until]) => (after[key] ?? -1) < until && (after['*'] ?? -1) < until)
    .map(([key]) => key)
