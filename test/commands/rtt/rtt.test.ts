import {expect, test} from 'vitest'
import {statistics} from '#core/connection/rtt.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {until} from '#support/servers/client.ts'
import {freePorts, startServer} from '#support/servers/server.ts'

const server = await startServer()
const {nats} = server
const [port, otherPort] = await freePorts(2)
const nobody = `nats://127.0.0.1:${port}`

const TIME = '[\\d.]+(µs|ms)'

test('rtt --json has nanoseconds', async () => {
  const [{results}] = await nats.json('rtt 20')
  const [{rtt, min, max}] = results
  expect(min).toBeGreaterThan(1000)
  expect(rtt).toBeGreaterThanOrEqual(min)
  expect(max).toBeGreaterThanOrEqual(rtt)
  expect(max).toBeLessThan(5e9)
})

test('rtt reports a server that does not respond, with exit code 9', async () => {
  const {stdout, stderr, code} = await nats(['rtt', '-s', `${server.url},${nobody}`])
  expect(stdout).toMatch(new RegExp(`   ${server.url}: ${TIME}`))
  expect(stdout).toContain(`${nobody}:\n\n   ${nobody}: failed\n`)
  expect(stderr).toMatch(
    new RegExp(
      `^\\d\\d:\\d\\d:\\d\\d Failed to compute rtt for ${nobody}: .*connection refused$`,
      'm',
    ),
  )
  expect(stderr).toContain('nats: error: 1 of 2 servers did not respond\n')
  expect(code).toBe(9)
})

test('rtt --json contains errors, with exit code 5', async () => {
  const {stdout, stderr, code} = await nats(['rtt', '-s', nobody, '--json'])
  expect(JSON.parse(stdout)).toEqual([
    {
      url: nobody,
      results: [
        {time: expect.any(String), address: nobody, error: expect.stringContaining('refused')},
      ],
    },
  ])
  expect(stderr).toContain(`cannot connect to ${nobody}: connection refused`)
  expect(code).toBe(5)
  expect((await nats(['rtt', '-s', `${nobody},127.0.0.1:${otherPort}`])).code).toBe(5)
})

test('rtt reports the failure of a single server once', async () =>
  expect(await nats(['rtt', '-s', nobody])).toMatchObject({
    stdout: `${nobody}:\n\n   ${nobody}: failed\n\n`,
    stderr: expect.stringMatching(
      /^nats: error: Failed to compute rtt for \S+: cannot connect to \S+: connection refused\nnats: hint: .*\n$/,
    ),
    code: 5,
  }))

test('rtt prints nothing on stdout if flags are invalid', () =>
  nats.fails('rtt --tlscert x', 2, '--tlscert needs its key'))

test('rtt --timeout limits the wait for a server that hangs', async () => {
  const stuck = await startServer()
  await stuck.freeze()
  try {
    const {stderr, code} = await stuck.nats('rtt --timeout 300ms')
    expect(stderr).toContain('within 300ms')
    expect(code).toBe(6)
  } finally {
    stuck.thaw()
  }

  const running = stuck.nats.start('rtt 1000000 --timeout 1s')
  await until(async () => {
    const {connections} = (await (await fetch(`${stuck.httpUrl}/connz`)).json()) as {
      connections: {lang?: string}[]
    }
    return connections.some(({lang}) => lang)
  })
  await stuck.freeze()

  try {
    const {stderr, code} = await running.done
    expect(stderr).toMatch(/no answer from the server within 1s|did not answer the login within 1s/)
    expect(code).toBe(6)
  } finally {
    stuck.thaw()
  }
})

testRefusals('rtt', [
  ['0', 'at least 1'],
  ['abc', 'iterations: "abc" is not a count'],
  ['-1', 'iterations'],
])

test('statistics are mean, extremes and standard deviation', () => {
  expect(statistics([2000, 4000, 4000, 4000, 5000, 5000, 7000, 9000])).toEqual({
    rtt: 5000,
    min: 2000,
    max: 9000,
    stddev: 2000,
    iterations: 8,
  })
  expect(statistics([10.4])).toEqual({rtt: 10, min: 10, max: 10, stddev: 0, iterations: 1})
  expect(statistics(Array(300_000).fill(5))).toMatchObject({min: 5, max: 5, iterations: 300_000})
})

test('rtt reports errors even if stdout is closed', async () => {
  const {stdout, stderr} = await nats.shell(`nats rtt --json -s ${nobody} | true; echo $PIPESTATUS`)
  expect(stdout).toBe('5\n')
  expect(stderr).toContain(`cannot connect to ${nobody}: connection refused\n`)
})
