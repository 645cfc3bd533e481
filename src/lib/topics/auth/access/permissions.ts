import {isDeepStrictEqual} from 'node:util'
import {quote} from '#core/base/text.ts'
import {covers, overlap} from '#core/message/subject.ts'
import type {Permissions} from '../jwt/claims.ts'
import type {Applied} from './applied.ts'
import {dropped, type Effect, implied, named, without} from './effect.ts'

const ACTIONS = {pub: 'publishing', sub: 'subscribing'}
type Action = keyof typeof ACTIONS

/** How long servers allow a reply by default, in nanoseconds. */
const REPLY_TTL = 120e9

/** @param owner the public key of the user, role or account */
export function comparePermissions(before: Applied, after: Applied, owner: string): Effect[] {
  const effects = [
    ...compareSubjects('pub', before, after),
    ...compareSubjects('sub', before, after),
    ...compareReplies(before, after),
  ]

  const reason = explainSwitch(before, after)
  return effects.map(({kind, text}) => ({kind, text: text + reason, permissionsOf: owner}))
}

function explainSwitch(before: Applied, after: Applied): string {
  if (before.usesDefaults === after.usesDefaults) return ''
  return after.usesDefaults
    ? " (without permissions of its own, it has the account's defaults)"
    : " (permissions of its own replace all of the account's defaults)"
}

/** An empty list allows everything, unless the permission to reply turns that off. */
function listAllowed(action: Action, permissions: Permissions): string[] {
  const {allow} = permissions[action] ?? {}
  if (allow?.length) return allow
  return action === 'pub' && permissions.resp ? [] : ['>']
}

function compareSubjects(action: Action, before: Applied, after: Applied): Effect[] {
  const doing = ACTIONS[action]
  const deny = after.limits[action]?.deny ?? []
  const wasAllowed = listAllowed(action, before.limits)
  const allowed = listAllowed(action, after.limits).filter((rule) => !isCovered(rule, deny))

  // A list is always given as a whole, so each entry of a changed one was typed.
  const {allow: own = []} = after.own[action] ?? {}
  const isTyped = own.length > 0 && !isDeepStrictEqual(own, before.own[action]?.allow)
  const added = allowed
    .filter((rule) => !isCovered(rule, wasAllowed))
    .map((rule) => (isTyped ? named : implied)(`${doing} to ${show(rule)} is now allowed`))

  const undenied = (before.limits[action]?.deny ?? []).filter((rule) => !isCovered(rule, deny))
  const opened = undenied.filter((rule) => allowed.some((other) => mayOverlap(rule, other)))
  const reopened = opened.map((rule) => {
    const isStated =
      isTyped && allowed.every((other) => !mayOverlap(rule, other) || isCovered(other, [rule]))
    return (isStated ? named : implied)(`${doing} to ${show(rule)} is no longer denied`)
  })

  const removed = without(before.own[action]?.allow, own)
  const ownDenials = without(before.own[action]?.deny, after.own[action]?.deny)
  const idle = without(ownDenials, opened).filter((rule) => !isCovered(rule, deny))
  const lost = removed.filter((rule) => !isCovered(rule, listAllowed(action, after.own)))
  return [
    ...added,
    ...reopened,
    ...compareQueues(wasAllowed, allowed),
    ...dropped(`the subjects allowed for ${doing}`, lost.map(quoted)),
    ...dropped(`the subjects denied for ${doing}`, idle.map(quoted)),
  ]
}

/** An allowed subject with a queue group excludes other groups, even where a wider one matches. */
function compareQueues(before: string[], after: string[]): Effect[] {
  const queued = after.filter(hasQueue).map(subjectOf)
  const plain = after.filter((rule) => !hasQueue(rule))
  return [...new Set(before.filter(hasQueue).map(subjectOf))]
    .filter((subject) => !isCovered(subject, queued))
    .filter((subject) => plain.some((rule) => mayOverlap(rule, subject) && isCovered(rule, before)))
    .map((subject) => implied(`subscribing to ${show(subject)} is now allowed in all queue groups`))
}

function compareReplies({limits: before}: Applied, {limits: after, usesDefaults}: Applied) {
  if (!after.resp) return []
  const isUnrestricted = listAllowed('pub', before).includes('>') && !before.pub?.deny?.length
  const most = (value: unknown, usual: number) =>
    Number(value) < 0 ? Infinity : Number(value) || usual
  const isMore =
    !before.resp ||
    most(after.resp.max, 1) > most(before.resp.max, 1) ||
    most(after.resp.ttl, REPLY_TTL) > most(before.resp.ttl, REPLY_TTL)
  return isMore && !isUnrestricted
    ? [(usesDefaults ? implied : named)('more replies to requests are allowed')]
    : []
}

const quoted = (rule: string) => quote(rule)
const show = (rule: string) => (rule === '>' ? 'all subjects (">")' : quote(rule))
const hasQueue = (rule: string) => split(rule).length > 1
const subjectOf = (rule: string) => split(rule)[0]!

/** The subject and the queue group. Functions may contain spaces too. */
const split = (rule: string): string[] => (rule.includes('{{') ? [rule] : rule.split(/\s+/))

function isCovered(rule: string, others: string[]): boolean {
  const [subject = '', queue] = split(rule)
  return others
    .map(split)
    .some(
      ([outer = '', group]) =>
        covers(outer, subject) &&
        (group === undefined || (queue !== undefined && covers(group, queue))),
    )
}

/** The value of a function may be any number of tokens. */
function mayOverlap(one: string, other: string): boolean {
  const widen = (rule: string) => subjectOf(rule).replace(/[^.]*\{\{.*/, '>')
  return overlap(widen(one), widen(other))
}
