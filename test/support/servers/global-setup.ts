import type {TestProject, Vitest} from 'vitest/node'
import {NO_SERVER, obtainServers, type ServerPaths} from './obtain.ts'

declare module 'vitest' {
  export interface ProvidedContext {
    servers: ServerPaths
  }
}

/**
 * Provides the servers, and says at the end which were missing. It runs with the user's variables,
 * and is the only code of the tests that writes to the user's cache.
 */
export default async function setup({provide, vitest}: TestProject): Promise<() => void> {
  const chosen = process.env.NATS_SERVER_BIN
  delete process.env.NATS_SERVER_BIN

  const {paths, warning} = await obtainServers(chosen).catch((error) => {
    // vitest would add a stack trace, and "No test files found".
    console.error(error.message)
    process.exit(1)
  })
  provide('servers', paths)
  if (warning) console.log(warning)

  return () => {
    reportSkipped(vitest)
    if (warning) console.log(warning)
  }
}

function reportSkipped({state}: Vitest): void {
  const reasons = state
    .getTestModules()
    .flatMap((file) => [...file.children.allTests()])
    .map((test) => test.result())
    .flatMap((result) => (result.state === 'skipped' && result.note) || [])
    .filter((reason) => reason.startsWith(NO_SERVER))

  for (const reason of new Set(reasons)) {
    const count = reasons.filter((other) => other === reason).length
    console.log(`${count} skipped: ${reason} was found or could be downloaded.`)
  }
}
