import {describe, expect, test} from 'vitest'
import {bench, counts, expectNotAhead, readBenchmark} from '#support/run/bench.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {subscribed} from '#support/run/subscribing.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer()
const {nats, url} = server
const client = await connectTo(url)

async function serve(words: string, clients = 1) {
  const running = nats.start(`bench service serve ${words} --json`)
  await Promise.race([subscribed(server, words.split(' ')[0]!, clients), running.done])
  return {
    running,
    async result() {
      const {stdout, stderr, code} = await running.done
      return {...readBenchmark(stdout, stderr), code}
    },
  }
}

describe('request', () => {
  test.each<[words: string, each: number[]]>([
    ['--msgs 1', [1]],
    ['--msgs 2 --clients 3', [1, 1]],
    ['--msgs 1001 --clients 3 --size 16', [334, 334, 333]],
  ])('%s', async (words, each) => {
    const total = each.reduce((sum, count) => sum + count)
    const server = await serve(`v.counts.${total}`)
    const {run, code} = await bench(nats, `service request v.counts.${total} ${words}`)
    expect({code, counts: counts(run)}).toEqual({code: 0, counts: each})
    expect(run).toMatchObject({messages: total, errors: 0, retries: 0})
    expect(run.latency).toMatchObject({of: 'request', count: total})
    server.running.kill('SIGINT')

    const served = await server.result()
    expect({
      code: served.code,
      messages: served.run.messages,
      incomplete: served.result.incomplete,
    }).toEqual({
      code: 0,
      messages: total,
    })
    expect(served.run.interrupted).toBe(true)
  })

  test('--rate and --sleep limit the rate of requests', async () => {
    await serve('v.rate')
    const {run} = await bench(nats, 'service request v.rate --rate 200 --msgs 200 --clients 2')
    expectNotAhead(run, 200)

    const slow = await bench(nats, 'service request v.rate --sleep 20ms --msgs 6')
    expect(slow.run.seconds).toBeGreaterThanOrEqual(0.12)
  })

  test('requests have a body and headers, and replies a body', async () => {
    const inbox = await client.listen('v.body')
    client.nc.subscribe('v.body', {callback: (_, msg) => void msg.respond('answer')})
    await bench(nats, 'service request v.body --msgs 1 --size 5 -H A:1')
    const [request] = inbox.messages
    expect({data: Buffer.from(request!.data), header: request!.headers!.get('A')}).toEqual({
      data: Buffer.alloc(5),
      header: '1',
    })

    await serve('v.reply --size 7')
    const reply = await client.nc.request('v.reply')
    expect(Buffer.from(reply.data)).toEqual(Buffer.alloc(7))
  })

  test('errors of a service are counted', async () => {
    const {headers} = await import('@nats-io/nats-core')
    const fault = headers()
    fault.append('Nats-Service-Error', 'too much')
    fault.append('Nats-Service-Error-Code', '429')
    client.nc.subscribe('v.errors', {callback: (_, msg) => void msg.respond('', {headers: fault})})

    const {run, code, stderr} = await bench(nats, 'service request v.errors --msgs 10 --clients 2')
    expect({code, messages: run.messages, errors: run.errors}).toEqual({
      code: 9,
      messages: 0,
      errors: 10,
    })
    expect(run.error_messages).toEqual([
      {message: 'the service returned error 429 too much', count: 10},
    ])
    expect(stderr).toContain('10 messages failed: the service returned error 429 too much')
  })

  test('a request without responders fails', async () => {
    const {stderr} = await nats.fails(
      'bench service request v.nobody --msgs 5 --clients 2',
      7,
      'no responders',
    )
    expect(stderr).toContain(
      'nats: hint: start a service on the subject first, for example with nats bench service serve',
    )
  })

  test('a silent service ends the run after the idle timeout', async () => {
    await client.listen('v.silent')
    const {run, code, result} = await bench(
      nats,
      'service request v.silent --msgs 5 --idle-timeout 500ms',
    )

    expect({code, messages: run.messages, incomplete: result.incomplete}).toEqual({
      code: 6,
      messages: 0,
      incomplete: true,
    })
  })
})

describe('serve', () => {
  test('--msgs counts over all clients', async () => {
    const server = await serve('v.share --msgs 500 --clients 4', 4)
    await bench(nats, 'service request v.share --msgs 500 --clients 3')
    const {run, code} = await server.result()
    expect({code, messages: run.messages, bytes: run.bytes}).toEqual({
      code: 0,
      messages: 500,
      bytes: 500 * 128,
    })
    expect(counts(run).reduce((sum, count) => sum + count)).toBe(500)
  })

  test('accepts a subject with a wildcard', async () => {
    await serve('v.wild.*')
    const {run} = await bench(nats, 'service request v.wild.a --msgs 5')
    expect(run.messages).toBe(5)
  })

  test('--sleep delays each answer', async () => {
    await serve('v.work --sleep 10ms')
    const {run} = await bench(nats, 'service request v.work --msgs 10 --clients 5')
    expect(run.seconds).toBeGreaterThanOrEqual(0.09)
  })

  test.each(['SIGINT', 'SIGTERM'] as const)(
    '%s ends the command with exit code 0',
    async (signal) => {
      const {running} = await serve(`v.${signal} --clients 2`, 2)
      running.kill(signal)
      const {code, stderr} = await running.done
      expect({code, stderr}).toEqual({code: 0, stderr: ''})
    },
  )

  test('an interruption before --msgs requests is a failure', async () => {
    const {running, result} = await serve('v.notdone --msgs 10')
    running.kill('SIGINT')
    expect(await result()).toMatchObject({code: 130, result: {incomplete: true}})
  })
})

testRefusals('bench service request', [
  ['v --msgs 0', '--msgs'],
  ['v --clients 0', '--clients'],
  ['v --size 0', '--size'],
  ['v.*', 'wildcard'],
])
testRefusals('bench service serve', [
  ['v --msgs 0', '--msgs'],
  ['v --clients 0', '--clients'],
  ['v --size 0', '--size'],
  ['a..b', 'empty token'],
])
