import {describe, expect, test} from 'vitest'
import {READER_EVENT, testOnLinux} from '#support/linux.ts'
import {startWithPipe} from '#support/run/stalled.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
const KEYS = 3000
const PADDING = 'x'.repeat(90)
await nats.each(['kv add K', 'kv add LARGE'])
await nats('kv put LARGE value', {stdin: 'x'.repeat(500_000)})
await client.store(Array.from({length: KEYS}, (_, i) => ({subject: `$KV.K.${i}${PADDING}`})))

/** Answers each request with its body, and counts them. */
async function startEcho(subject: string) {
  const echo = client.nc.subscribe(subject, {
    callback: (_, request) => void request.respond(request.data),
  })
  await client.nc.flush()
  return echo
}
await startEcho('echo')

describe('a signal ends a command whose output nobody reads', () => {
  for (const [line, hasLines] of [
    ['kv get LARGE value --raw', false],
    ['stream get KV_LARGE 1 --json 2>&1', false],
    ['stream subjects KV_K --names', true],
    ['kv watch K', true],
    ['sub --stream KV_K --json', true],
    [`request echo ${PADDING} --count 1000000 2>&1`, true],
  ] as const) {
    testOnLinux('/proc', line, async () => {
      const {running, waitForOutput, readAll} = startWithPipe(nats, line)
      await waitForOutput()
      running.kill('SIGTERM')
      const {code} = await running.done
      // A command that runs until it is interrupted may have had no more to write.
      expect(/^(sub|kv watch)/.test(line) ? [0, 143] : [143]).toContain(code)
      if (hasLines) expect(await readAll()).toMatch(/\n$/)
    })
  }
})

test.each([
  ['a pipe', '| (sleep 0.5; cat)'],
  ['a socket', ''],
])('a large result and its error arrive completely through %s', async (_, reader) => {
  const {stdout} = await nats.shell(`nats kv get LARGE value --json ${reader}`)
  expect(JSON.parse(stdout).value).toHaveLength(500_000)

  const line = `request echo {{Count}}${PADDING.repeat(10)} --count 100 --translate 'sh -c "cat; exit 1"'`
  const failed = await nats.shell(`nats ${line} 2>&1 ${reader}`)
  expect(failed.stdout).toMatch(/nats: error: --translate failed for 100 of the replies\n$/)
})

test.each([
  ['a pipe', '| (sleep 0.5; cat)'],
  ['a socket', ''],
])('2>&1 keeps its order in %s', async (_, reader) => {
  const {stdout} = await nats.shell(`nats request echo '${PADDING}' --count 1000 2>&1 ${reader}`)
  const kinds = stdout.match(/Sending|Received|^x/gm)!.join(' ')
  expect(kinds).toBe(Array(1000).fill('Sending Received x').join(' '))
})

testOnLinux('/proc', 'stderr is written while stdout is full', async () => {
  const {running, readAll} = startWithPipe(nats, `request echo ${PADDING.repeat(10)} --count 200`)
  await running.waitFor('stderr', (text) => text.split('Received').length > 200)
  expect((await readAll()).match(/^x/gm)).toHaveLength(200)
  expect((await running.done).code).toBe(0)
})

test('request sends no more while its reader has stalled, and continues afterwards', async () => {
  const echo = await startEcho('large')
  const line = `request large ${'x'.repeat(100_000)} --raw --count 100`
  const {running, readAll} = startWithPipe(nats, line)
  await until(() => echo.getReceived() >= 10)
  // Another command of the same length shows that there was time for all requests.
  await nats(line.replace('large', 'echo'))
  expect(echo.getReceived()).toBeLessThan(20)

  expect(await readAll()).toHaveLength(100 * 100_001)
  expect((await running.done).code).toBe(0)
})

describe('reply behind a reader that has stalled', () => {
  async function startStalled(subject: string, requests: number, size: number) {
    const pipe = startWithPipe(nats, `reply ${subject} done`)
    await pipe.running.waitFor('stderr', /Listening/)
    const answers = await client.listen(`${subject}-answers`)
    const request = {subject, reply: `${subject}-answers`, data: Buffer.alloc(size, 'x')}
    for (let i = 0; i < requests; i++) await client.publish(request)
    return {...pipe, answers}
  }

  test('drops requests beyond its backlog, and answers the others', async () => {
    const {running, answers, readAll} = await startStalled('full', 80, 1_000_000)
    await running.waitFor('stderr', /WARNING: The backlog has reached 250,000 requests or 64 MiB/)
    const reading = readAll()
    await running.waitFor('stderr', /Dropped \d+ requests? because the backlog was full/)
    running.kill('SIGTERM')
    await reading

    await client.nc.flush()
    const dropped = [...running.stderr().matchAll(/Dropped (\d+)/g)].map(([, n]) => Number(n))
    expect(answers.messages.length).toBeGreaterThan(64)
    expect(dropped.reduce((sum, count) => sum + count, answers.messages.length)).toBe(80)
  })

  testOnLinux(READER_EVENT, 'answers its backlog when the reader exits', async () => {
    const {running, answers, close} = await startStalled('gone', 30, 100_000)
    await answers.until(10)
    close()
    await answers.until(30)
    expect((await running.done).code).toBe(0)
  })
})
