import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

// The executable ignores NODE_OPTIONS.
test.skipIf(process.env.NATS_PROGRAM)('2>&1 keeps its order on an imitated Windows', async () => {
  const {nats, url} = await startServer()
  const {nc} = await connectTo(url)
  nc.subscribe('echo', {callback: (_, message) => void message.respond('body')})
  const cwd = temporaryFolder()
  writeFileSync(
    join(cwd, 'windows.cjs'),
    "Object.defineProperty(process, 'platform', {value: 'win32'})",
  )

  const line = "NODE_OPTIONS='--require ./windows.cjs' nats request echo x --count 300 2>&1 | cat"
  const {stdout} = await nats.shell(line, {cwd})
  expect(stdout.match(/Sending|Received|^body/gm)?.join('')).toBe('SendingReceivedbody'.repeat(300))
})
