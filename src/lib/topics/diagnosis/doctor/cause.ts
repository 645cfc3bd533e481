// One server that is down causes findings in many checks. The text output shows them in one block,
// the cause: first the servers, then their effects. The JSON lists each finding on its own.

import {counted, formatNumber} from '#core/output/human.ts'
import type {Cause, Finding} from '#core/output/layout/findings.ts'
import {NO_ANSWER} from '#core/system-api/answer.ts'
import {describeSilent, UNKNOWN_SERVER} from '../system/rules.ts'
import {consumerTitle, formatMetaTitle, formatStreamTitle, type System} from '../system/system.ts'
import {formatNames} from '../thresholds/status.ts'
import {CHECK_REMOTES} from './leaf-nodes.ts'

/** With two lines for each, the block fits a screen of 24 lines. */
const MAX_EFFECTS = 6

/** Why a server calls itself unhealthy while a Raft group lacks members. */
const WITHOUT_QUORUM = /leader|quorum|not current/

/** By check: the end of its title, which is added to its lines because the block omits titles. */
const CONSEQUENCES: {[check: string]: string} = {
  meta: '; streams and consumers cannot be created or changed',
  streams: '; it neither stores nor delivers messages',
}

/** Puts the servers that are down, and what follows from that, into one block. */
export function findCause(findings: Finding[], system: System): Cause | undefined {
  const down = findings.filter(({check}) => check === 'servers')
  if (down.length === 0) return undefined

  const downNames = down.map(({object}) => object)
  const cutOffLeaves = findings.filter(({check}) => check === 'leafnodes')
  // A leaf node counts the servers of its hub for some minutes after it has lost the connection.
  if (cutOffLeaves.length > 0 && downNames.every((name) => name === UNKNOWN_SERVER)) {
    return describeCutOff(cutOffLeaves, down)
  }

  const incomplete = listIncompleteGroups(system)
  const effects = findings.filter((finding) => isEffect(finding, downNames, incomplete))

  // Other servers call themselves unhealthy for what is listed here already.
  const hasOutage = effects.some(({severity}) => severity === 'critical')
  const lacksOnlyQuorum = (name: string) =>
    system.unhealthy.some(
      ({server, reasons}) => server === name && reasons.every((text) => WITHOUT_QUORUM.test(text)),
    )
  const repeatedByHealth = findings.filter(
    ({check, object}) => check === 'health' && hasOutage && lacksOnlyQuorum(object),
  )

  // An effect in `members` is about a server that is down, which has its line already.
  const shownEffects = effects.filter(({check}) => check !== 'members')
  const lines = [...listSilent(down), ...shownEffects.slice(0, MAX_EFFECTS).map(formatLine)]
  const omitted = Math.max(0, shownEffects.length - MAX_EFFECTS) + repeatedByHealth.length
  if (omitted > 0) lines.push(`and ${formatNumber(omitted)} more; --json lists all`)

  const isOne = downNames.length === 1
  return {
    title: describeSilent(downNames),
    advice: `start ${isOne ? 'it, or check its log' : 'them, or check their logs'} and network; restart no other server meanwhile`,
    findings: [...down, ...effects, ...repeatedByHealth],
    lines,
  }
}

const formatLine = ({check, object, evidence}: Finding): string =>
  `${object}: ${evidence}${CONSEQUENCES[check] ?? ''}`

/** A line for each server, and one for all whose names are unknown. */
function listSilent(down: Finding[]): string[] {
  const unknown = down.filter(
    ({object, evidence}) => object === UNKNOWN_SERVER && evidence === NO_ANSWER,
  )
  if (unknown.length < 2) return down.map(formatLine)

  const others = down.filter((finding) => !unknown.includes(finding))
  return [...others.map(formatLine), `${counted(unknown.length, 'unknown server')} did not answer`]
}

function describeCutOff(cutOffLeaves: Finding[], down: Finding[]): Cause {
  const names = [...new Set(cutOffLeaves.map(({object}) => object))]
  const subject =
    names.length > 1 ? `leaf nodes ${formatNames(names)} are` : `leaf node ${names[0]} is`
  return {
    title: `${subject} not connected to the hub`,
    advice: CHECK_REMOTES,
    findings: [...cutOffLeaves, ...down],
    lines: [...cutOffLeaves.map(formatLine), ...listSilent(down)],
  }
}

/**
 * Whether a finding follows from the servers that are down.
 *
 * @param down the names of the servers that are down
 * @param incomplete see `listIncompleteGroups`
 */
function isEffect({check, object, evidence}: Finding, down: string[], incomplete: Set<string>) {
  const namesServer = (text: string) => text.split(/[\s,:;]+/).some((word) => down.includes(word))
  switch (check) {
    case 'offline':
      return true
    case 'meta':
    case 'streams':
    case 'leader':
      return incomplete.has(object)
    case 'routes':
    case 'members':
      return namesServer(object)
    case 'replicas':
    case 'stuck-moves':
      return namesServer(evidence)
    default:
      return false
  }
}

/** The titles of the meta groups, streams and consumers with a member that did not answer. */
function listIncompleteGroups({meta, streams}: System): Set<string> {
  const titles = new Set<string>()
  for (const [domain, {members, size}] of meta) {
    if (members.length < size) titles.add(formatMetaTitle(domain))
  }

  for (const stream of streams) {
    if (stream.members.length >= stream.size) continue
    titles.add(formatStreamTitle(stream))
    // Consumers are on the servers of their stream.
    for (const name of stream.consumers.keys()) titles.add(consumerTitle(stream, name))
  }
  return titles
}
