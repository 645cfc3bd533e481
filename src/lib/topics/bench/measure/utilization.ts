import {performance} from 'node:perf_hooks'

type ThreadProcess = {threadCpuUsage(previous?: NodeJS.CpuUsage): NodeJS.CpuUsage}

/** Starts measuring. The returned function gives the utilization of this thread, from 0 to 1. */
export function measureUtilization(): () => number {
  if (!process.versions.bun) {
    const before = performance.eventLoopUtilization()
    return () => performance.eventLoopUtilization(before).utilization
  }

  // The event loop utilization of Bun is always 0. Node 20 lacks this function.
  const thread = process as unknown as ThreadProcess
  const before = thread.threadCpuUsage()
  const started = performance.now()
  return () => {
    const {user, system} = thread.threadCpuUsage(before)
    const elapsed = 1000 * (performance.now() - started)
    return elapsed > 0 ? Math.min(1, (user + system) / elapsed) : 0
  }
}
