// If stderr is /dev/null, nobody reads a hint, but servers would log its requests as violations.
import {expect, test} from 'vitest'
import {startRecordingProxy} from '#support/proxies/record.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
await server.nats.each([
  'stream add JOBS --subjects jobs.> --defaults',
  'kv add CONFIG',
  'kv put CONFIG themes dark',
])

test.each([
  'consumer info JOBS worker',
  'stream info JOB',
  'kv get CONFIG theme',
  'kv info CONFI',
  'request JOBS job',
])('%s sends fewer requests, and has the same result', async (line) => {
  const run = async (redirection: string) => {
    const proxy = await startRecordingProxy(server, /^\$JS\./)
    const {stdout} = await server.nats.shell(`nats ${line} -s ${proxy.url} ${redirection}; echo $?`)
    return {stdout, requests: proxy.published.length}
  }
  const shown = await run('')
  const discarded = await run('2>/dev/null')
  expect(discarded.stdout).toBe(shown.stdout)
  expect(discarded.requests).toBeLessThan(shown.requests)
})
