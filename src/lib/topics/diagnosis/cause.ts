import {joinWithAnd} from '../../core/base/text.ts'
import type {Cause, Finding} from '../../core/output/findings.ts'
import {number} from '../../core/output/human.ts'
import {consumerTitle, formatMetaTitle, formatStreamTitle, type System} from './system.ts'

/** With two lines for each, the block fits a screen of 24 lines. */
const MAX_EFFECTS = 6

/** Why a server calls itself unhealthy while a Raft group lacks members. */
const WITHOUT_QUORUM = /leader|quorum|not current/

/** What the title of a check would say. */
const CONSEQUENCES: {[check: string]: string} = {
  meta: '; streams and consumers cannot be created or changed',
  streams: '; it neither stores nor delivers messages',
}

/** Puts the servers that are down, and what follows from that, into one block. */
export function findCause(findings: Finding[], system: System): Cause | undefined {
  const down = findings.filter(({check}) => check === 'servers')
  if (down.length === 0) return undefined

  const names = down.map(({object}) => object)
  const incomplete = listIncompleteGroups(system)
  const effects = findings.filter((finding) => isEffect(finding, names, incomplete))

  // Other servers call themselves unhealthy for what is listed here already.
  const hasOutage = effects.some(({severity}) => severity === 'critical')
  const isRepeating = (name: string) =>
    system.unhealthy.some(
      ({server, reasons}) => server === name && reasons.every((text) => WITHOUT_QUORUM.test(text)),
    )
  const repeated = findings.filter(
    ({check, object}) => check === 'health' && hasOutage && isRepeating(object),
  )
  const listed = effects.filter(({check}) => check !== 'members')
  const lines = [...down, ...listed.slice(0, MAX_EFFECTS)].map(
    ({check, object, evidence}) => `${object}: ${evidence}${CONSEQUENCES[check] ?? ''}`,
  )
  const more = Math.max(0, listed.length - MAX_EFFECTS) + repeated.length
  if (more > 0) lines.push(`and ${number(more)} more; --json lists all`)

  const isOne = names.length === 1
  return {
    title: `${joinWithAnd(names)} ${isOne ? 'is' : 'are'} down`,
    action: `start ${isOne ? 'it, or check its log' : 'them, or check their logs'} and network; restart no other server meanwhile`,
    findings: [...down, ...effects, ...repeated],
    lines,
  }
}

/**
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
