const NAME = 'NODE_TLS_REJECT_UNAUTHORIZED'

let running = 0
let hidden: string | undefined

/**
 * Hides NODE_TLS_REJECT_UNAUTHORIZED while a TLS connection is opened. With it, `fetch` accepts any
 * certificate, and the runtime calls all connections insecure, even those that are verified. It is
 * put back for the programs that a command runs.
 */
export function withoutInsecureVariable<T>(connect: () => T): T {
  if (running++ === 0) hidden = process.env[NAME]
  delete process.env[NAME]
  const restore = () => {
    if (--running === 0 && hidden !== undefined) process.env[NAME] = hidden
  }

  let result: T | undefined
  try {
    result = connect()
    return result
  } finally {
    if (result instanceof Promise) result.then(restore, restore)
    else restore()
  }
}
