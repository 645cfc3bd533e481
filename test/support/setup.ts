import {afterAll, expect, vi} from 'vitest'
import {endFile} from './lifetime.ts'

afterAll(endFile)
// vitest restores variables only before the next test, but the next file starts its servers
// earlier.
afterAll(() => vi.unstubAllEnvs())

// nats.js creates an error for each request to record its stack, which vitest extends to 100
// frames.
Error.stackTraceLimit = 10

/** vitest would compare each byte as a property, which takes 5 seconds for a megabyte. */
const areEqualBytes = (a: unknown, b: unknown) =>
  a instanceof Uint8Array && b instanceof Uint8Array ? Buffer.compare(a, b) === 0 : undefined
expect.addEqualityTesters([areEqualBytes])
