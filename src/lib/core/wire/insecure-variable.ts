const NAME = 'NODE_TLS_REJECT_UNAUTHORIZED'

/**
 * Hides NODE_TLS_REJECT_UNAUTHORIZED while a TLS connection is opened. With it, the runtime calls
 * all connections insecure, even those that are verified. It is
 * put back for the programs that a command runs.
 */
export function withoutInsecureVariable<T>(connect: () => T): T {
  const hidden = process.env[NAME]
  delete process.env[NAME]
  try {
    return connect()
  } finally {
    if (hidden !== undefined) process.env[NAME] = hidden
  }
}
