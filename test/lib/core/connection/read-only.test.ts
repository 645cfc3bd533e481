import {beforeEach, expect, test, vi} from 'vitest'
import {Connections} from '#core/connection/connections.ts'
import {SILENT} from '#core/output/reporter.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'

beforeEach(async () => {
  const home = temporaryFolder()
  await nats(`context add other --server ${NOWHERE}`, {home})
  vi.stubEnv('HOME', home)
  vi.stubEnv('XDG_CONFIG_HOME', undefined)
})

/** The exit codes of a command that writes, for its own server and for a second context. */
function connectBoth(): Promise<number[]> {
  const flags = {server: NOWHERE, 'no-context': true}
  const connections = new Connections(flags, {
    version: '',
    events: {reporter: SILENT},
    readOnlyRefusal: 'it writes',
  })
  const attempts = [connections.connect(), connections.open(connections.settingsOfContext('other'))]
  return Promise.all(attempts.map((attempt) => attempt.catch(({exitCode}) => exitCode)))
}

test.each(['1', 'true', 'TRUE', 'yes', 'on', 'anything'])(
  'NATS_READ_ONLY=%s refuses to connect, also to a second context',
  async (value) => {
    vi.stubEnv('NATS_READ_ONLY', value)
    expect(await connectBoth()).toEqual([4, 4])
  },
)

test.each(['', '0', 'false', 'No', 'off'])('NATS_READ_ONLY=%s tries to connect', async (value) => {
  vi.stubEnv('NATS_READ_ONLY', value)
  expect(await connectBoth()).toEqual([5, 5])
})
