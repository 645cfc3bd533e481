import {isDeepStrictEqual} from 'node:util'
import {quote} from '#core/base/text.ts'
import {covers, overlap} from '#core/message/subject.ts'
import type {Permissions} from '../jwt/claims.ts'
import type {Applied} from './applied.ts'
import {droppedEffects, type Effect, impliedEffect, namedEffect, without} from './effect.ts'

// A rule is an entry of an allow or deny list: a subject, which may be followed by a queue group.
// A subject is permitted if an allow rule matches it and no deny rule does. An empty allow list
// usually counts as the rule `>`.

const ACTIONS = {pub: 'publishing', sub: 'subscribing'}
type Action = keyof typeof ACTIONS

/** How long servers allow a reply by default, in nanoseconds. */
const DEFAULT_REPLY_TTL = 120e9

/** @param owner the public key of the user, role or account */
export function comparePermissions(before: Applied, after: Applied, owner: string): Effect[] {
  const effects = [
    ...compareSubjects('pub', before, after),
    ...compareSubjects('sub', before, after),
    ...compareReplies(before, after),
  ]

  const reason = explainSwitchOfDefaults(before, after)
  return effects.map(({kind, text}) => ({kind, text: text + reason, permissionsOf: owner}))
}

function explainSwitchOfDefaults(before: Applied, after: Applied): string {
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
  const deniedBefore = before.effective[action]?.deny ?? []
  const deniedAfter = after.effective[action]?.deny ?? []
  const allowedBefore = listAllowed(action, before.effective)
  const allowedAfter = listUncovered(listAllowed(action, after.effective), deniedAfter)
  const listOverlappingAllowed = (denyRule: string) =>
    allowedAfter.filter((allowRule) => mayOverlap(denyRule, allowRule))

  const newlyAllowed = listUncovered(allowedAfter, allowedBefore)
  // The subjects of a removed deny rule are still forbidden unless an allow rule matches them.
  const noLongerDenied = listUncovered(deniedBefore, deniedAfter).filter(
    (rule) => listOverlappingAllowed(rule).length > 0,
  )

  const isTyped = hasNewAllowList(action, before, after)
  // A typed `a.b` states that it lifts the denial of `a.*`. A typed `>` does so as a side effect.
  const isLiftedByName = (denyRule: string) =>
    isTyped &&
    listOverlappingAllowed(denyRule).every((allowRule) => isCovered(allowRule, [denyRule]))
  const toEffect = (rule: string, outcome: string, isNamed: boolean) =>
    (isNamed ? namedEffect : impliedEffect)(`${ACTIONS[action]} to ${showRule(rule)} ${outcome}`)

  return [
    ...newlyAllowed.map((rule) => toEffect(rule, 'is now allowed', isTyped)),
    ...noLongerDenied.map((rule) => toEffect(rule, 'is no longer denied', isLiftedByName(rule))),
    ...compareQueues(allowedBefore, allowedAfter),
    ...findDroppedRules(action, before, after, noLongerDenied),
  ]
}

/** A list is always given as a whole, so each entry of a changed one was typed. */
function hasNewAllowList(action: Action, before: Applied, after: Applied): boolean {
  const {allow = []} = after.stored[action] ?? {}
  return allow.length > 0 && !isDeepStrictEqual(allow, before.stored[action]?.allow)
}

/**
 * Finds the rules that have left the stored lists, unless a remaining rule covers them.
 *
 * @param noLongerDenied deny rules to leave out, because they have an effect of their own
 */
function findDroppedRules(
  action: Action,
  before: Applied,
  after: Applied,
  noLongerDenied: string[],
): Effect[] {
  const listRemoved = (list: 'allow' | 'deny') =>
    without(before.stored[action]?.[list], after.stored[action]?.[list])
  const allowRules = listUncovered(listRemoved('allow'), listAllowed(action, after.stored))
  const denyRules = listUncovered(
    without(listRemoved('deny'), noLongerDenied),
    after.effective[action]?.deny ?? [],
  )
  return [
    ...droppedEffects(`the subjects allowed for ${ACTIONS[action]}`, allowRules.map(quoted)),
    ...droppedEffects(`the subjects denied for ${ACTIONS[action]}`, denyRules.map(quoted)),
  ]
}

/**
 * Finds the subjects that are no longer restricted to queue groups. An allow rule with a queue
 * group excludes other groups, even where a wider rule matches, so removing it can allow more. A
 * wider rule that is new is left out here, because it is reported as newly allowed.
 */
function compareQueues(before: string[], after: string[]): Effect[] {
  const subjectsWithQueue = after.filter(hasQueue).map(subjectOf)
  const rulesWithoutQueue = after.filter((rule) => !hasQueue(rule))
  return [...new Set(before.filter(hasQueue).map(subjectOf))]
    .filter((subject) => !isCovered(subject, subjectsWithQueue))
    .filter((subject) =>
      rulesWithoutQueue.some((rule) => mayOverlap(rule, subject) && isCovered(rule, before)),
    )
    .map((subject) =>
      impliedEffect(`subscribing to ${showRule(subject)} is now allowed in all queue groups`),
    )
}

function compareReplies({effective: before}: Applied, {effective: after, usesDefaults}: Applied) {
  if (!after.resp) {
    const cannotReply = before.resp && !listAllowed('pub', after).includes('>')
    return droppedEffects('what is allowed', cannotReply ? ['replies to requests'] : [])
  }
  const couldPublishAnywhere = listAllowed('pub', before).includes('>') && !before.pub?.deny?.length
  // A negative limit means unlimited, and 0 means the default.
  const toLimit = (value: unknown, byDefault: number) =>
    Number(value) < 0 ? Infinity : Number(value) || byDefault
  const allowsMoreReplies =
    !before.resp ||
    toLimit(after.resp.max, 1) > toLimit(before.resp.max, 1) ||
    toLimit(after.resp.ttl, DEFAULT_REPLY_TTL) > toLimit(before.resp.ttl, DEFAULT_REPLY_TTL)
  return allowsMoreReplies && !couldPublishAnywhere
    ? [(usesDefaults ? impliedEffect : namedEffect)('more replies to requests are allowed')]
    : []
}

const quoted = (rule: string) => quote(rule)
const showRule = (rule: string) => (rule === '>' ? 'all subjects (">")' : quote(rule))
const hasQueue = (rule: string) => splitRule(rule).length > 1
const subjectOf = (rule: string) => splitRule(rule)[0]!

/** The subject and the queue group. Functions may contain spaces too. */
const splitRule = (rule: string): string[] => (rule.includes('{{') ? [rule] : rule.split(/\s+/))

/** Whether one of the other rules matches everything that this rule matches. */
function isCovered(rule: string, others: string[]): boolean {
  const [subject = '', queue] = splitRule(rule)
  return others
    .map(splitRule)
    .some(
      ([outer = '', group]) =>
        covers(outer, subject) &&
        (group === undefined || (queue !== undefined && covers(group, queue))),
    )
}

const listUncovered = (rules: string[], others: string[]): string[] =>
  rules.filter((rule) => !isCovered(rule, others))

/** The value of a function may be any number of tokens. */
function mayOverlap(one: string, other: string): boolean {
  const widen = (rule: string) => subjectOf(rule).replace(/[^.]*\{\{.*/, '>')
  return overlap(widen(one), widen(other))
}
