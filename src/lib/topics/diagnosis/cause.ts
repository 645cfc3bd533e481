import {joinWithAnd} from '../../core/base/text.ts'
import type {Cause, Finding} from '../../core/output/findings.ts'
import {number} from '../../core/output/human.ts'

/** With two lines for each, the block fits a screen of 24 lines. */
const MAX_EFFECTS = 6

/** Checks whose findings follow from any server that is down. */
const ALWAYS = ['meta', 'streams', 'offline', 'leader']
/** Checks whose findings follow from it if they name it. */
const IF_NAMED = ['routes', 'members', 'replicas', 'stuck-moves']

/** What the title of a check would say. */
const CONSEQUENCES: {[check: string]: string} = {
  meta: '; streams and consumers cannot be created or changed',
  streams: '; it neither stores nor delivers messages',
}

/** Puts the servers that are down, and what follows from that, into one block. */
export function findCause(findings: Finding[]): Cause | undefined {
  const down = findings.filter(({check}) => check === 'servers')
  if (down.length === 0) return undefined

  const names = down.map(({object}) => object)
  const isNamed = ({object, evidence}: Finding) =>
    `${object} ${evidence}`.split(/[\s,:;]+/).some((word) => names.includes(word))
  const effects = findings.filter(
    (one) => ALWAYS.includes(one.check) || (IF_NAMED.includes(one.check) && isNamed(one)),
  )

  // Other servers call themselves unhealthy for what is listed here already.
  const hasOutage = effects.some(({severity}) => severity === 'critical')
  const repeated = findings.filter(({check}) => check === 'health' && hasOutage)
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
