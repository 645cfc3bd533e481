import {performance} from 'node:perf_hooks'

/** Starts measuring. The returned function gives the utilization of this thread, from 0 to 1. */
export function measureUtilization(): () => number {
  if (!process.versions.bun) {
    const before = performance.eventLoopUtilization()
    return () => performance.eventLoopUtilization(before).utilization
  }

  // The event loop utilization of Bun is always 0.
  const before = process.threadCpuUsage()
  const started = performance.now()
  return () => {
    const {user, system} = process.threadCpuUsage(before)
    const elapsed = 1000 * (performance.now() - started)
    return elapsed > 0 ? Math.min(1, (user + system) / elapsed) : 0
  }
}
