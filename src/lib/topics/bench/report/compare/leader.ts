import type {ClientRole} from '../../plan/plan.ts'
import type {BenchmarkResult} from '../../result/result.ts'

type Labelled = {label: string; result: BenchmarkResult}

/** Undefined if the result does not name its leader and the servers of these clients. */
function countOnLeader({leader, runs}: BenchmarkResult, role: ClientRole) {
  const clients = runs[0]?.clients.filter((client) => client.role === role) ?? []
  if (!leader || clients.length === 0 || clients.some(({server}) => !server)) return undefined
  return {on: clients.filter(({server}) => server === leader).length, all: clients.length}
}

/**
 * Warns of results in which another share of the clients is connected to the stream's leader than
 * in the first. That saves them a hop.
 */
export function listLeaderWarnings(entries: Labelled[]): string[] {
  const [first, ...others] = entries
  if (!first) return []

  return others.flatMap(({label, result}) => {
    const roles = new Set(result.runs[0]?.clients.map(({role}) => role))
    return [...roles].flatMap((role) => {
      const before = countOnLeader(first.result, role)
      const after = countOnLeader(result, role)
      if (!before || !after || before.on / before.all === after.on / after.all) return []

      const share = `${after.on} of ${after.all} ${role}s instead of ${before.on} of ${before.all}`
      return `${label} has a different share of clients on the stream's leader than ${first.label}: ${share}`
    })
  })
}
