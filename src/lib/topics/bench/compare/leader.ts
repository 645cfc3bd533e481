import type {ClientRole} from '../plan.ts'
import type {BenchmarkResult} from '../result.ts'

/** Undefined if the result does not name its leader and the servers of these clients. */
function countOnLeader({leader, runs}: BenchmarkResult, role: ClientRole) {
  const clients = runs[0]?.clients.filter((client) => client.role === role) ?? []
  if (!leader || clients.length === 0 || clients.some(({server}) => !server)) return undefined
  return {on: clients.filter(({server}) => server === leader).length, all: clients.length}
}

/**
 * Describes the clients of which another share is connected to the stream's leader, which saves
 * them a hop: `0 of 1 publishers instead of 1 of 1`.
 */
export function listLeaderDifferences(first: BenchmarkResult, other: BenchmarkResult): string[] {
  const roles = new Set(other.runs[0]?.clients.map(({role}) => role))
  return [...roles].flatMap((role) => {
    const before = countOnLeader(first, role)
    const after = countOnLeader(other, role)
    if (!before || !after || before.on / before.all === after.on / after.all) return []
    return `${after.on} of ${after.all} ${role}s instead of ${before.on} of ${before.all}`
  })
}
