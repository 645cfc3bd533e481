// The first use of `performance` makes Node load perf_hooks, which takes 2 ms.
function readClock() {
  const [seconds, nanoseconds] = process.hrtime()
  return 1000 * seconds + nanoseconds / 1e6
}

const origin = readClock() - 1000 * process.uptime()
const now = () => readClock() - origin

export {now as 'performance.now'}
