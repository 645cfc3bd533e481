const BUGS = [TypeError, RangeError, ReferenceError]

/**
 * Resolves to `otherwise` if work fails that a command can do without, such as the request for a
 * hint. A bug is ignored too, so that it hides no real error, unless tests set THROW_IGNORED_BUGS.
 */
export const ifSuccessful = <T, F = undefined>(work: Promise<T>, otherwise?: F): Promise<T | F> =>
  work.catch((error) => {
    if (process.env.THROW_IGNORED_BUGS && BUGS.some((bug) => error instanceof bug)) throw error
    return otherwise as F
  })
