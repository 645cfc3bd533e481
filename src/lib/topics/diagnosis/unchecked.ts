import {quoteForShell} from '../../core/base/text.ts'
import type {Fault} from '../../core/system-api/answer.ts'
import {parseAddresses, showAddress} from '../../core/system-api/monitoring/addresses.ts'
import type {Servers} from '../../core/system-api/servers.ts'
import type {Diagnosis} from './doctor.ts'
import type {StreamRule} from './lint/rules.ts'
import {formatStreamTitle, type RaftGroup, type System, type SystemStream} from './system.ts'

/** Rules that are only right about a stream if all its consumers are known. */
const NEED_ALL_CONSUMERS: StreamRule[] = ['interest', 'work-queue', 'stuck-messages']

/**
 * Reads a system through monitoring ports, which may be those of only some of its servers. What
 * only the others can tell is left out, and named in `unchecked`.
 */
export async function readMonitoredSystem(
  servers: Servers,
  read: (servers: Servers) => Promise<System>,
): Promise<{system: System; unchecked: string[]}> {
  const faults: Fault[] = []
  const others = new Set<string>()

  // The faults are added later: a failed address does not show that any member is offline.
  const system = await read({
    async ask(question, onAnswer) {
      const outcome = await servers.ask(question, onAnswer)
      faults.push(...outcome.faults)
      if (question.kind === 'VARZ') for (const name of outcome.unchecked ?? []) others.add(name)
      return {...outcome, faults: []}
    },
  })
  system.faults.push(...faults)
  if (others.size === 0) return {system, unchecked: []}

  const answered = new Set(system.servers.map(({name}) => name))
  const isLedElsewhere = ({leader, members}: RaftGroup) =>
    !leader && members.some((member) => member.leader && !answered.has(member.leader))
  const unchecked = [...others]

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
  return {system, unchecked}
}

/**
 * Adds what was not checked, which is at least a warning, and the addresses that suggested commands need.
 *
 * @param monitor the values of --monitor
 */
export function completeDiagnosis(
  diagnosis: Diagnosis,
  unchecked: string[],
  monitor: string[],
): Diagnosis {
  const addresses = quoteForShell(parseAddresses(monitor).map(showAddress).join(','))
  const addFlag = <T extends {command: string}>(item: T): T =>
    item.command.startsWith('nats server ')
      ? {...item, command: `${item.command} --monitor ${addresses}`}
      : item

  return {
    ...diagnosis,
    status: diagnosis.status === 'ok' && unchecked.length > 0 ? 'warning' : diagnosis.status,
    findings: diagnosis.findings.map(addFlag),
    notes: diagnosis.notes.map(addFlag),
    ...(unchecked.length > 0 && {not_checked: unchecked}),
  }
}

const lacksConsumers = ({info, consumers}: SystemStream): boolean =>
  info !== undefined && consumers.size < info.state.consumer_count
