import {createServer, get} from 'node:http'
import type {AddressInfo} from 'node:net'
import {expect, test} from 'vitest'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

const server = await startServer({jetstream: true, config: ACCOUNTS})

const BUSY = 'failed to be ready for connections after 1ms: '
const HEALTH = {status: 'error', status_code: 500, errors: [{type: 'CONNECTION', error: BUSY}]}

/** Starts proxies for both ports, which replace the first answers about the health. */
async function startBusyServer(times: number) {
  let requests = 0
  const isBusy = () => ++requests <= times

  const {url} = await startProxy(server, (client, upstream) => {
    const inboxes = new Set<string>()
    splitOperations(client, (line, bytes) => {
      const [verb, subject, inbox] = line.split(' ')
      if (verb === 'HPUB' && subject!.endsWith('.HEALTHZ')) inboxes.add(inbox!)
      // Without this header, the response is not compressed.
      upstream.write(bytes.toString('latin1').replace('gzip', 'none'), 'latin1')
    })
    splitOperations(upstream, (line, bytes) => {
      const [, subject, sid] = line.split(' ')
      if (!inboxes.has(subject!) || !isBusy()) return void client.write(bytes)
      const response = JSON.parse(bytes.subarray(bytes.indexOf('{')).toString())
      const body = JSON.stringify({...response, data: HEALTH})
      client.write(`MSG ${subject} ${sid} ${body.length}\r\n${body}\r\n`)
    })
  })

  const web = createServer((request, response) => {
    if (request.url!.startsWith('/healthz') && isBusy()) {
      response.writeHead(500).end(JSON.stringify(HEALTH))
    } else get(server.httpUrl + request.url!, (page) => page.pipe(response))
  })
  await new Promise<void>((resolve) => web.listen(0, '127.0.0.1', resolve))
  atEnd(() => void web.close())

  return {
    '--server': url.replace('://', '://sys:p@'),
    '--monitor': `127.0.0.1:${(web.address() as AddressInfo).port}`,
    countRequests: () => requests,
  }
}

test.for([
  ['server doctor --check health', '--server'],
  ['server doctor --check health', '--monitor'],
  ['server report health', '--server'],
  ['server request healthz', '--server'],
  ['server request healthz', '--monitor'],
] as const)('`%s %s` asks a busy server once more', async ([line, flag]) => {
  const once = await startBusyServer(1)
  const healthy = await nats(`${line} ${flag} ${once[flag]}`)
  expect(healthy.stdout).not.toContain(BUSY.trim())
  expect(healthy.code).toBe(0)

  const always = await startBusyServer(Infinity)
  const broken = await nats(`${line} ${flag} ${always[flag]} --json`)
  expect(broken.stdout).toContain(BUSY.trim())
  expect(always.countRequests()).toBe(2)
})

test('an audit archive has the second answer', async () => {
  const busy = await startBusyServer(1)
  const cwd = temporaryFolder()
  await nats(`audit gather --output a.zip --no-server-profiles --server ${busy['--server']}`, {cwd})
  const {stdout, code} = await nats('server request healthz --archive a.zip', {cwd})
  expect(stdout).toContain('"status":"ok"')
  expect(code).toBe(0)
})
