import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {testWithDevice} from '#support/linux.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {freePorts, startLeafNode, startServer} from '#support/servers/server.ts'
import type {BenchmarkResult} from '#topics/bench/result/result.ts'

const {hub, leaf} = await startLeafNode()
const {nats} = hub

test('latency measures the delivery from one server to another', async () => {
  const {stdout, stderr, code} = await nats(
    `latency --server-b ${leaf.url} --rate 200 --duration 500ms`,
  )
  expect(code, stderr).toBe(0)
  expect(stdout).toMatch(/^Latency from hub\S* to leaf\S*\n/)
  expect(stdout).toMatch(
    /Message Payload: 8 B\n +Target Msgs\/Sec: 200\n.*Messages: 100\n +Minimum Latency: /s,
  )
  expect(stdout).toMatch(/Latency of delivery: 100 samples.*P99/s)
})

test('latency prints the result of a benchmark, and saves the distribution', async () => {
  const file = join(temporaryFolder(), 'l')
  const words = `lat --server-b ${leaf.url} --rate 1000 --duration 200ms --size 100 --histogram ${file} --json`
  const {stdout, code} = await nats(words)
  expect(code).toBe(0)

  const {server, receiver, plan, runs}: BenchmarkResult = JSON.parse(stdout)
  expect([server.url, receiver!.url]).toEqual([hub.url, leaf.url])
  expect(plan).toMatchObject({
    kind: 'latency',
    way: 'deliver',
    size: 100,
    rate: 1000,
    messages: 200,
  })
  expect(runs).toMatchObject([
    {messages: 200, bytes: 200 * 100, lost: 0, duplicates: 0, latency: {of: 'delivery'}},
  ])
  expect(readFileSync(`${file}.histogram`, 'utf8')).toMatch(
    /Value +Percentile +TotalCount .*#\[Max +=/s,
  )
})

testWithDevice('latency writes its histogram to a device', async () => {
  const device = await nats(
    `latency --server-b ${leaf.url} --rate 100 --duration 100ms --histogram /dev/null`,
  )
  expect(device).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('distribution in file /dev/null\n'),
  })
})

test('latency fails if no message arrives', async () => {
  const {url, port} = await startServer()
  const error = `do not reach 127.0.0.1:${port} within 1s`
  const {stdout} = await nats.fails(`latency --server-b ${url} --timeout 1s`, 6, error)
  expect(stdout).toBe('')
  const [closed] = await freePorts(1)
  const nobody = `nats://127.0.0.1:${closed}`
  await nats.fails(`latency --server-b ${nobody}`, 5, `cannot connect to ${nobody}`)
})

testRefusals('latency', [
  ['', '--server-b is missing'],
  ['--server-b ,', '--server-b must name a server'],
  ['--server-b a:b:c', '--server-b: '],
  ['--server-b a --size 7', '--size must be at least 8 bytes'],
  ['--server-b a --rate 0', 'no messages to send'],
  ['--server-b a --duration bad', '--duration: "bad" is not a duration'],
  ['--server-b a --histogram /nosuch/x', '--histogram: cannot write "/nosuch/x.histogram"'],
])
