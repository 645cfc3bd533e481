import {existsSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {subscribed} from '#support/run/subscribing.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer()
const {nats, url} = server
const client = await connectTo(url)

const CLEAR = '\r\u001b[K'
/** The successive contents of a line that is drawn repeatedly. */
const drawn = (output: string) => output.split(CLEAR).slice(1)

test('the progress line shows the rate and the run, and disappears at the end', async () => {
  const words = 'bench pub t --rate 200 --msgs 300 --repeat 2 --warmup 600ms --clients 2'
  const {stdout, code} = await nats.inTerminal(words, {cols: 100}).whole()
  expect(code).toBe(0)
  const lines = drawn(stdout)
  expect(lines.some((line) => /^Warming up +\d+% ║.*║ +[\d,]+ msgs\/s .*left$/.test(line))).toBe(
    true,
  )

  for (const run of ['Run 1 of 2', 'Run 2 of 2']) {
    expect(lines.some((line) => line.startsWith(run))).toBe(true)
  }

  expect(lines.some((line) => /▁|▂|▃|▄|▅|▆|▇|█/.test(line.split('msgs/s')[1] ?? ''))).toBe(true)
  // The result follows on a clean line, on a busy machine after a warning.
  expect(lines.at(-1)).toMatch(
    /^(\d\S+ The target rate [^\r]*)?(\r\n)+ {2}\[1\] .* Core NATS publisher aggregated stats/s,
  )
})

test('the progress line fits the terminal, and has no colours with NO_COLOR', async () => {
  const options = {cols: 40, env: {NO_COLOR: '1'}}
  const {stdout} = await nats.inTerminal('bench pub t --rate 200 --duration 1s', options).whole()
  const lines = drawn(stdout).slice(0, -1)
  expect(lines.length).toBeGreaterThan(1)
  for (const line of lines) expect([...line].length).toBeLessThan(40)
  expect(stdout).not.toContain('\u001b[3')
})

test('sub waits for the first message', async () => {
  const running = nats.inTerminal('bench sub t.wait --msgs 10', {cols: 100})
  await running.waitFor('stdout', /Waiting for the first message, /)
  await subscribed(server, 't.wait')
  await client.publish(...Array.from({length: 10}, () => ({subject: 't.wait', data: 'x'})))
  const {code, stdout} = await running.done
  expect(code).toBe(0)
  expect(stdout).toContain('Core NATS subscriber stats: ')
})

test('warnings have their own lines', async () => {
  const ownServer = await startServer()
  const watcher = await connectTo(ownServer.url)
  let count = 0
  watcher.nc.subscribe('x', {callback: () => void count++})

  const running = ownServer.nats.inTerminal('bench pub x --rate 100 --duration 60s', {cols: 100})
  await until(() => running.hasEnded || count > 50)
  await ownServer.kill()
  await running.waitFor('stdout', (text) => text.split('Disconnected').length > 2)

  for (const line of running.stdout().split(/\n|\r\u001b\[K/)) {
    if (line.includes('Disconnected')) expect(line).toMatch(/^\d\d:/)
  }
})

test.each(['--no-progress', '--progress'])('%s: pipes have no progress bar', async (flag) => {
  const words = `bench pub t --rate 200 --msgs 200 ${flag}`
  const piped = await nats(words)
  expect(piped.stderr).not.toContain('\u001b')
  expect(piped.stderr).not.toContain('║')
  const {stdout} = await nats.inTerminal(words, {cols: 100}).whole()
  expect(stdout.includes('║')).toBe(flag === '--progress')
})

test('a benchmark prints figures and writes reports', async () => {
  const cwd = temporaryFolder()
  const words =
    'bench pub a.b --msgs 2000 --clients 2 --repeat 2 --csv a.csv --hgrm a.hgrm --html a.html'
  const {stdout, stderr, code} = await nats(words, {cwd})
  expect(code).toBe(0)
  expect(stdout).toMatch(
    /^\n {2}\[1\] [\d,.]+ msgs\/sec ~ .* ~ P99\.9: [\d,.]+us \(1,000 msgs\)\n {2}\[2\] /,
  )
  expect(stdout).toMatch(
    /^ NATS Core NATS publisher aggregated stats: [\d,.]+ msgs\/sec ~ [\d.]+ \w+\/sec$/m,
  )
  expect(stdout).toMatch(/^Run [12] of 2, with the median rate\.$/m)
  expect(stdout).toMatch(/^ +P50 +[\d.]+(µs|ms) +─*●/m)

  for (const saved of [
    'metric data in csv file a.csv',
    'latency distribution in file a.hgrm',
    'report in file a.html',
  ]) {
    expect(stderr).toContain(`Saved ${saved}\n`)
  }

  const rows = readFileSync(join(cwd, 'a.csv'), 'utf8').trimEnd().split('\n').slice(1)
  expect(rows.map((row) => row.split(',').slice(1, 4).join())).toEqual(
    [1, 2].flatMap(() => ['P0,1000,128000', 'P1,1000,128000', 'total,2000,256000']),
  )
  expect(readFileSync(join(cwd, 'a.hgrm'), 'utf8')).toMatch(
    /^ +Value +Percentile TotalCount 1\/\(1-Percentile\)\n/,
  )
  expect(readFileSync(join(cwd, 'a.html'), 'utf8')).toMatch(/^<!DOCTYPE html>/)
})

test('invalid report files are refused before the benchmark runs', async () => {
  const received: string[] = []
  client.nc.subscribe('before.>', {callback: (_, {subject}) => void received.push(subject)})

  const cwd = temporaryFolder()
  for (const flag of ['csv', 'hgrm', 'html']) {
    await nats.fails(
      `bench pub before.a --msgs 10 --${flag} no/file`,
      2,
      `nats: error: --${flag}: cannot write "no/file": folder `,
      {cwd},
    )
  }

  await nats.fails(
    'bench pub before.a --msgs 10 --csv same --html same',
    2,
    '--csv and --html write to the same file: "same"',
    {cwd},
  )
  await client.nc.flush()
  expect(received).toEqual([])
  expect(existsSync(join(cwd, 'same'))).toBe(false)
})
