/** Waits until `check` returns true. Slow checks, such as commands, run less often. */
export async function until(
  check: () => boolean | Promise<boolean>,
  limit = 100_000,
): Promise<void> {
  for (const end = Date.now() + limit; ;) {
    const asked = performance.now()
    if (await check()) return
    if (Date.now() > end) throw new Error(`it did not happen within ${limit}ms`)
    const pause = Math.min(500, Math.max(20, 3 * (performance.now() - asked)))
    await new Promise((resolve) => setTimeout(resolve, pause))
  }
}
