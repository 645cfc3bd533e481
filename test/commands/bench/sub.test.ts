import {describe, expect, test} from 'vitest'
import {bench, counts, readBenchmark} from '#support/run/bench.ts'
import type {Running} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {subscribed} from '#support/run/subscribing.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer()
const {nats, url} = server
const client = await connectTo(url)

/**
 * Starts `bench sub`, and waits until all its clients have subscribed. The first word is the
 * subject.
 */
async function listen(words: string, clients = 1): Promise<Running> {
  const running = nats.start(`bench sub ${words} --json`)
  const [subject] = words.split(' ')
  await Promise.race([
    subscribed(server, words.includes('--multisubject') ? `${subject}.*` : subject!, clients),
    running.done,
  ])
  return running
}

async function resultOf(running: Running) {
  const {stdout, stderr, code} = await running.done
  return {...readBenchmark(stdout, stderr), code}
}

describe('counts', () => {
  test('each client expects all messages', async () => {
    const running = await listen('s.each --msgs 1000 --clients 3', 3)
    await bench(nats, 'pub s.each --msgs 1000 --size 50 --clients 2 --sleep 100us')
    const {run, code} = await resultOf(running)
    expect({code, counts: counts(run)}).toEqual({code: 0, counts: [1000, 1000, 1000]})
    expect(run).toMatchObject({messages: 3000, bytes: 150_000, lost: 0, errors: 0})
    // The time is measured from the first message to the last.
    expect(run.rate).toBeCloseTo(3000 / run.seconds, 0)
  })

  test('additional messages do not count, headers do', async () => {
    const running = await listen('s.more --msgs 5')
    const all = Array.from({length: 20}, () => ({
      subject: 's.more',
      data: 'x',
      headers: [['A', '1']] as [string, string][],
    }))

    const resent = setInterval(() => client.publish(...all), 50)
    const {run, code} = await resultOf(running)
    clearInterval(resent)
    expect({code, messages: run.messages, bytes: run.bytes}).toEqual({
      code: 0,
      messages: 5,
      bytes: 5 * (1 + 'NATS/1.0\r\nA: 1\r\n\r\n'.length),
    })
  })

  test('one message has no rate', async () => {
    const running = await listen('s.one --msgs 1')
    const resent = setInterval(() => client.publish({subject: 's.one', data: 'x'}), 50)
    const {run, code} = await resultOf(running)
    clearInterval(resent)
    expect({code, messages: run.messages, rate: run.rate}).toEqual({code: 0, messages: 1, rate: 0})
  })

  test('--multisubject and wildcards', async () => {
    const many = await listen('s.many --msgs 100 --multisubject')
    const wild = await listen('s.many.> --msgs 100')
    await bench(nats, 'pub s.many --msgs 100 --multisubject --multisubjectmax 10 --sleep 2ms')
    for (const running of [many, wild]) expect((await resultOf(running)).run.messages).toBe(100)
  })
})

test('a subscriber that misses messages ends after the idle timeout', async () => {
  const running = await listen('s.late --msgs 100 --idle-timeout 500ms')
  const resent = client.publish(...Array.from({length: 30}, () => ({subject: 's.late', data: 'x'})))
  await resent
  const {run, result, code, stderr} = await resultOf(running)
  expect(code).toBe(6)
  expect(run.messages).toBeLessThanOrEqual(30)
  expect(result.incomplete).toBe(true)
  expect(stderr).toContain(`after ${run.messages} of 100 messages`)
  expect(stderr).toContain('nats: hint: check that there are --msgs messages')
})

test('--duration ends the command without messages', async () => {
  const {run, code, result} = await bench(nats, 'sub s.nothing --duration 200ms')
  expect({code, messages: run.messages, incomplete: result.incomplete}).toEqual({
    code: 0,
    messages: 0,
  })
})

test('an interruption reports the received messages', async () => {
  const running = await listen('s.int --msgs 100')
  await client.publish(...Array.from({length: 30}, () => ({subject: 's.int', data: 'x'})))
  running.kill('SIGINT')
  const {run, result, code} = await resultOf(running)

  expect({code, incomplete: result.incomplete, interrupted: run.interrupted}).toEqual({
    code: 130,
    incomplete: true,
    interrupted: true,
  })
  expect(run.messages).toBeLessThanOrEqual(30)
})

testRefusals('bench sub', [
  ['s --msgs 0', '--msgs'],
  ['s --clients 0', '--clients'],
  ['s --size 0', '--size'],
  ['"a b"', 'whitespace'],
  ['s.>.x', '> before its end'],
  ['"s.>" --multisubject', '> before its end'],
])
