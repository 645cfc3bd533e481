import {compareVersions} from '../../../core/base/versions.ts'
import type {BenchmarkResult} from '../result.ts'

/** Why a result of an earlier version is wrong, as the changelog says. */
export function listKnownFaults({environment, plan, runs}: BenchmarkResult): string[] {
  const {nats: version, threads} = environment
  if (compareVersions(version, '0.3.0') >= 0) return []

  const faults: string[] = []
  // These versions do not name their runtime, but only the executable reported no load at all.
  const isExecutable = runs.every(({client_load: load}) => load?.utilization === 0)
  if (isExecutable && threads > 1) {
    faults.push(`the executable of nats ${version} measured wrong times with several threads`)
  }
  if (plan.kind === 'js pubsub') faults.push(`nats ${version} could overlook lost messages`)
  return faults.map((fault) => `${fault}; repeat the benchmark`)
}
