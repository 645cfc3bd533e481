import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {echo, offer} from '#support/servers/services.ts'

const {nats, url} = await startServer({config: 'max_payload: 1000'})
const {nc} = await connectTo(url)
let count = 0

/** Starts `nats service serve` with an unused name, and waits until it listens. */
async function startService(...args: string[]) {
  const name = `served${++count}`
  const running = nats.start(['service', 'serve', name, ...args])
  await running.waitFor('stderr', /Listening/)
  return {name, running}
}

test('request finds an endpoint that only some instances have', async () => {
  await offer(nc, {name: 'mixed'}, {old: echo})
  await offer(nc, {name: 'mixed', version: '2.0.0'}, {new: echo})
  for (const endpoint of ['old', 'new']) {
    expect((await nats(`service request mixed ${endpoint} x --raw`)).stdout).toBe('x\n')
  }
})

test.each([undefined, null])(
  '--all waits for each instance with the queue group %s',
  async (group) => {
    const name = `plain${++count}`
    const endpoints = [{name: 'flush', subject: `${name}.flush`, queue_group: group}]
    for (const id of ['a', 'b', 'c']) {
      const info = {type: 'io.nats.micro.v1.info_response', name, id, version: '1.0.0', endpoints}
      nc.subscribe(`$SRV.INFO.${name}`, {
        callback: (_, request) => void request.respond(JSON.stringify(info)),
      })
      nc.subscribe(`${name}.flush`, {callback: (_, request) => void request.respond(id)})
    }
    await nc.flush()
    const {stdout} = await nats(`service request ${name} flush x --all --raw`)
    expect(stdout.split('\n').sort().join('')).toBe('abc')
  },
)

test('request refuses ambiguous endpoints', async () => {
  await offer(nc, {name: 'twice'}, {'a.same': echo, 'b.same': echo})
  await nats.fails('service request twice same x', 2, 'name one by its subject: a.same, b.same')
  const wide = await offer(nc, {name: 'wide'}, {})
  wide.addEndpoint('any', {subject: 'wide.*', handler: echo})

  await nats.fails(
    'service request wide any x',
    2,
    'endpoint "any" listens on the wildcard subject "wide.*"',
  )
})

test('request reports the error of the service', async () => {
  await offer(
    nc,
    {name: 'shop'},
    {
      buy: (_, request) =>
        void (request.string() === 'tea'
          ? request.respond('ok')
          : request.respondError(404, 'no such thing', 'sorry')),
    },
  )

  const {stdout} = await nats.fails(
    'service request shop buy beer',
    1,
    'the service answered with error 404: no such thing',
  )
  expect(stdout).toBe('sorry\n')

  const {stderr, ...rest} = await nats('service request shop buy --send-on newline --raw', {
    stdin: 'beer\ntea\n',
  })
  expect(rest).toMatchObject({stdout: 'sorry\nok\n', code: 9})
  expect(stderr).toContain('nats: error: 1 of 2 requests not answered, or answered with an error')
})

test('request --all waits for a reply from each queue group', async () => {
  const answer = (text: string) => ({
    who: (_: unknown, request: {respond(text: string): boolean}) => void request.respond(text),
  })
  for (const text of ['one', 'two']) await offer(nc, {name: 'every', queue: ''}, answer(text))
  const {stdout, stderr} = await nats('service request every who x --all --raw')
  expect([stdout.split('\n').sort(), stderr]).toEqual([['', 'one', 'two'], ''])
  for (const text of ['one', 'two']) await offer(nc, {name: 'share'}, {share: answer(text).who})
  const shared = await nats('service request share share x --all --raw')
  expect(shared.stdout).toMatch(/^(one|two)\n$/)
  expect(shared.stderr).toContain('load balanced across 2 instances, so only 1 will answer')
})

test('serve reports replies that are too large to the requester', async () => {
  const large = await startService('{{Random 2000 2000}}')
  await nats.fails(`service request ${large.name} echo x`, 1, 'but the maximum payload is 1,000')
  expect(await nats.json(`service stats ${large.name}`)).toMatchObject([
    {endpoints: [{num_requests: 1, num_errors: 1}]},
  ])
})

test.each(['SIGINT', 'SIGTERM'] as const)(
  'serve replies to requests that it received before %s, and can no longer be found',
  async (signal) => {
    const {name, running} = await startService('late', '--sleep', '1h')
    const answer = nc.request(`${name}.echo`, 'x', {timeout: 100_000})
    await running.waitFor('stdout', /Handling/)
    running.kill(signal)
    expect((await answer).string()).toBe('late')

    const {stderr, code} = await running.done
    expect(code).toBe(0)
    expect(stderr).toMatch(/Draining\.\.\.\n.*Exiting\n$/)
    await nats.fails(`service ping ${name}`, 3, 'no service instances found')
  },
)

test('serve exits with 4 if it is not permitted to subscribe', async () => {
  const users = 'users: [{user: a, password: b, permissions: {subscribe: {deny: "no.>"}}}]'
  const guarded = await startServer({config: `authorization: {${users}}`})
  await guarded.nats.fails(
    'service serve no --user a --password b',
    4,
    'not permitted to subscribe to "no.echo"',
  )
})
