// A server can be missing from the facts although it is not down: its monitoring port was not
// given, its response was too large, or the archive leaves it out. The `omit…` functions change
// the `System` so that the checks report no outage then, and return texts for `not_checked`.

import {quoteForShell} from '#core/base/text.ts'
import {type AnswerFault, MAY_BE_TOO_LARGE, mayBeTooLarge} from '#core/system-api/answer.ts'
import {parseAddresses, showAddress} from '#core/system-api/monitoring/addresses.ts'
import type {Servers} from '#core/system-api/servers.ts'
import {LINT_CHECKS, type StreamCheckName} from '../lint/catalog.ts'
import {
  formatStreamTitle,
  type RaftGroup,
  type System,
  type SystemStream,
} from '../system/system.ts'
import type {Diagnosis} from './doctor.ts'

/** Rules that are only right about a stream if all its consumers are known. */
const NEED_ALL_CONSUMERS: StreamCheckName[] = ['interest', 'work-queue', 'stuck-messages']

/**
 * Reads a system through monitoring ports, which may be those of only some of its servers. What
 * only the others can tell is left out. `unchecked` names these servers, and what was left out.
 */
export async function readMonitoredSystem(
  servers: Servers,
  read: (servers: Servers) => Promise<System>,
): Promise<{system: System; unchecked: string[]}> {
  const faults: AnswerFault[] = []
  const unseenServers = new Set<string>()

  // The faults are added later: a failed address does not show that any member is offline.
  const system = await read({
    async ask(question, onAnswer) {
      const outcome = await servers.ask(question, onAnswer)
      faults.push(...outcome.faults)
      if (question.kind === 'VARZ') {
        for (const name of outcome.unchecked ?? []) unseenServers.add(name)
      }
      return {...outcome, faults: []}
    },
  })
  system.faults.push(...faults)
  if (unseenServers.size === 0) return {system, unchecked: []}

  return {system, unchecked: [...unseenServers, ...omitUnseen(system, unseenServers)]}
}

/**
 * A server whose response was too large is not down. Its other responses may have been lost with
 * the leaf node connection.
 *
 * @returns what was not checked
 */
export function omitTooLarge(system: System): string[] {
  const tooLarge = new Set(system.faults.filter(mayBeTooLarge).flatMap(({server}) => server ?? []))
  if (tooLarge.size === 0) return []

  system.faults = system.faults.filter(({server = ''}) => !tooLarge.has(server))
  return [
    ...[...tooLarge].map((name) => `${name}: ${MAY_BE_TOO_LARGE}`),
    ...omitUnseen(system, tooLarge),
  ]
}

/**
 * Names what the flags of `audit gather` have kept out of an archive, if the checks need it, and
 * omits what cannot be judged without it.
 *
 * @param leftOut the names of those flags, except --cluster
 */
export function omitUngathered(system: System, leftOut: string[], checks: string[]): string[] {
  // A cluster that gateways lead to, but that has no server in the archive, counts as left out.
  const remoteClusters = [...system.gateways.values()].flatMap((outbound) => [...outbound.keys()])
  const parts = [...new Set(remoteClusters)]
    .filter((name) => !system.servers.some(({cluster}) => cluster === name))
    .map((name) => `cluster ${name}`)

  const needsStreams = checks.some((name) => name in LINT_CHECKS || name === 'streams')
  if (needsStreams && system.servers.some(({jetstream}) => jetstream)) {
    if (leftOut.includes('streams') || leftOut.includes('details')) parts.push('streams')
    if (leftOut.includes('consumers')) parts.push('consumers')
  }
  if (parts.length === 0) return []
  return [...parts.map((part) => `${part}: not in the archive`), ...omitUnseen(system, new Set())]
}

/**
 * Removes the Raft groups whose leader did not answer, and the problems that depend on missing
 * consumers. Marks the remaining groups as partly seen.
 *
 * @param unseenServers count as not having answered, even if `system` has their variables
 * @returns what was not checked
 */
function omitUnseen(system: System, unseenServers: Set<string>): string[] {
  const answered = new Set(
    system.servers.map(({name}) => name).filter((name) => !unseenServers.has(name)),
  )
  const isLedElsewhere = ({leader, members}: RaftGroup) =>
    !leader && members.some((member) => member.leader && !answered.has(member.leader))
  const unchecked: string[] = []

  for (const [domain, group] of system.meta) {
    if (!isLedElsewhere(group)) continue
    system.meta.delete(domain)
    unchecked.push(`the JetStream meta group${domain ? ` of domain ${domain}` : ''}`)
  }

  unchecked.push(...system.streams.filter(isLedElsewhere).map(formatStreamTitle))
  system.streams = system.streams.filter((stream) => !isLedElsewhere(stream))

  for (const stream of system.streams.filter(lacksConsumers)) {
    stream.problems = stream.problems.filter(({check}) => !NEED_ALL_CONSUMERS.includes(check))
    unchecked.push(`some consumers of ${formatStreamTitle(stream)}`)
  }

  for (const group of [...system.meta.values(), ...system.streams]) group.isPartlySeen = true
  return unchecked
}

/** Adds what was not checked, which is at least a warning. */
export function addUnchecked(diagnosis: Diagnosis, unchecked: string[]): Diagnosis {
  if (unchecked.length === 0) return diagnosis
  const status = diagnosis.status === 'ok' ? 'warning' : diagnosis.status
  return {...diagnosis, status, not_checked: unchecked}
}

/** Adds the values of --monitor to the suggested commands. */
export function addAddresses(diagnosis: Diagnosis, monitor: string[]): Diagnosis {
  const addresses = quoteForShell(parseAddresses(monitor).map(showAddress).join(','))
  const addFlag = <T extends {command: string}>(item: T): T =>
    item.command.startsWith('nats server ')
      ? {...item, command: `${item.command} --monitor ${addresses}`}
      : item

  return {
    ...diagnosis,
    findings: diagnosis.findings.map(addFlag),
    notes: diagnosis.notes.map(addFlag),
  }
}

const lacksConsumers = ({info, consumers}: SystemStream): boolean =>
  info !== undefined && consumers.size < info.state.consumer_count
