/** Lets callers wait until a condition is true. Conditions are checked again after each `wake`. */
export class PublishCondition {
  private readonly checks = new Set<() => void>()
  private failure: unknown

  get hasFailed(): boolean {
    return Boolean(this.failure)
  }

  wake(): void {
    for (const check of this.checks) check()
  }

  /** Rejects all waiting, now and later, with this error. */
  fail(thrown: unknown): void {
    this.failure ??= thrown
    this.wake()
  }

  /**
   * Resolves to whether the condition was met in time. There is no timer: only a `wake` notices
   * that the time is over.
   */
  until(isMet: () => boolean, limitMs = Number.POSITIVE_INFINITY): Promise<boolean> {
    const end = performance.now() + limitMs
    return new Promise((resolve, reject) => {
      const check = () => {
        const isDone = isMet()
        if (!isDone && !this.failure && performance.now() < end) return
        this.checks.delete(check)
        if (this.failure) reject(this.failure)
        else resolve(isDone)
      }

      this.checks.add(check)
      check()
    })
  }
}
