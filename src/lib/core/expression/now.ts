/**
 * The key under which a scope gives the time for `now()`, in milliseconds since the epoch. Without
 * it, the local clock is used.
 */
export const NOW = Symbol('now')
