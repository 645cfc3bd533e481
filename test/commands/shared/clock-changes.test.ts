import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer()
const client = await connectTo(url)

const DAY = 86_400_000
const SLEEPER = `
  import {existsSync} from 'node:fs'
  const {now} = Date
  Date.now = () => now() + (existsSync(process.env.SLEPT) ? ${3 * DAY} : 0)`

/** Starts a command whose calendar clock gains three days with `sleep`, unlike its steady one. */
async function startSleeper(line: string) {
  const file = join(temporaryFolder(), 'slept')
  const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(SLEEPER)}`
  const running = nats.start(line, {env: {NODE_OPTIONS, SLEPT: file}, alone: true})
  await until(() =>
    client.nc.request('door', 'early', {timeout: 100}).then(
      () => true,
      (error) => error.name === 'TimeoutError',
    ),
  )
  return {running, sleep: () => writeFileSync(file, '')}
}

const toDays = (ms: number) => Math.abs(Math.round(ms / DAY))

test('the times of sub follow the calendar clock, and --delta-time the steady one', async () => {
  const {running, sleep} = await startSleeper('sub door --json --delta-time --count 2')
  await running.waitFor('stdout', /early/)
  sleep()
  client.nc.publish('door', 'late')

  const records = (await running.done).stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect(records.map(({time}) => toDays(Date.parse(time) - Date.now()))).toEqual([0, 3])
  expect(records.map(({delta}) => toDays(delta / 1e6))).toEqual([0, 0])
})

test('{{UnixNano}} follows the calendar clock', async () => {
  const {sleep} = await startSleeper('reply door {{UnixNano}}')
  sleep()
  const reply = await client.nc.request('door', 'late')
  expect(toDays(Number(reply.string()) / 1e6 - Date.now())).toBe(3)
})

test('each {{UnixNano}} is later than the one before', async () => {
  const inbox = await client.listen('times')
  await nats('pub times {{UnixNano}} --count 20000')
  await inbox.until(20_000)
  const times = inbox.bodies()
  expect(times).toEqual([...new Set(times)].sort())
})
