import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, port} = await startServer({jetstream: true})
await nats('stream add ORDERS --subjects orders --defaults')
await nats('kv add CONFIG')
await nats('kv put CONFIG theme dark')

/** Each other module takes up to 3 ms of a start of 20 ms. */
const ALLOWED = ['node:events', 'node:fs', 'node:path']

// `.ci/run` compiles an executable that lists what it loads. Bun can do that only on Linux.
describe.runIf(process.env.RECORDS_MODULES && process.platform === 'linux')(
  'the executable',
  () => {
    test.each([
      'pub greetings hello',
      `pub greetings hello -s localhost:${port}`,
      'request orders hello',
      'kv get CONFIG theme',
      'stream info ORDERS',
      'stream ls',
    ])('loads few modules for %s', async (line) => {
      const record = join(temporaryFolder(), 'record')
      const {code, stderr} = await nats(line, {env: {BUN_AOT_ORDER_OUT: record}})
      expect(code, stderr).toBe(0)

      const modules = readFileSync(record, 'utf8').match(/(?<=^M \d+ ).*/gm)!
      expect(modules.filter((name) => name.startsWith('node:')).sort()).toEqual(ALLOWED)
      expect(modules.filter((name) => name.includes('nkeys'))).toEqual([])
    })
  },
)
