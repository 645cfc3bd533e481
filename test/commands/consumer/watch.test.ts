import type {Msg} from '@nats-io/nats-core'
import {describe, expect, test} from 'vitest'
import {countDeliveries, startWatch, startWorker} from '#support/fixtures/workers.ts'
import {findMismatches} from '#support/program/shapes.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)

async function create(stream: string, config: object = {}) {
  await client.createStream(stream)
  await client.api(`CONSUMER.CREATE.${stream}.C`, {
    stream_name: stream,
    config: {durable_name: 'C', ack_policy: 'explicit', ...config},
  })
  return (count: number) => client.storeNumbers(`${stream.toLowerCase()}.x`, count)
}

describe('consumer watch', () => {
  test('prints each answer, and names rejected messages', async () => {
    const store = await create('TEXT')
    const running = nats.start('consumer watch TEXT C')
    await running.waitFor('stderr', /Watching TEXT > C/)
    const answers = [['+WPI', ''], ['-NAK {"delay":60000000000}'], ['?', '+TERM no such\naddress']]
    startWorker(client, 'TEXT', (message) => {
      for (const answer of answers[Number(message.string())]!) message.respond(answer)
    })
    await store(3)
    await running.waitFor('stdout', /terminated/)
    running.kill()

    const {stdout, code} = await running.done
    expect(code).toBe(0)
    expect(stdout.replace(/^\S+ {2}#/gm, '#').replace(/ies in \S+:/, 'ies:')).toBe(
      [
        '#1  delivery 1  in progress',
        '#1  delivery 1  ack',
        '#2  delivery 1  nak, again in 1m0s',
        '#3  delivery 1  terminated: no such address',
        '3 deliveries: 1 acknowledged; 1 rejected; 1 terminated',
        'Workers reject messages, most recently #2.',
        "  → Read the workers' log, and show such a message:",
        '    nats stream get TEXT 2\n',
      ].join('\n'),
    )
  })

  test('finds late answers, and does not call the waiting ones unanswered', async () => {
    const store = await create('LATE', {ack_wait: 2e8})
    const watch = await startWatch(nats, 'LATE')
    await store(3)
    const handle = async (message: Msg) => {
      await watch.snapshots(5)
      message.respond('+ACK')
    }
    startWorker(client, 'LATE', handle, {batch: 3})
    await watch.seen('ack')

    const summary = await watch.stop()
    expect(summary).toMatchObject({causes: ['late'], late: 1, open: 2})
    expect(summary.advice[0].action).toMatch(/nats consumer edit LATE C --wait \d/)
    expect(findMismatches('consumer:watch', watch.running.stdout())).toEqual([])
  })

  test('finds a delivery without an answer, also after another worker has finished it', async () => {
    const store = await create('CRASH', {ack_wait: 5e8})
    const watch = await startWatch(nats, 'CRASH')
    startWorker(client, 'CRASH', (message) => countDeliveries(message) > 1 && message.respond())
    await store(1)
    await watch.seen('ack')
    await watch.snapshots(3)
    expect(await watch.stop()).toMatchObject({causes: ['unanswered'], unanswered: 1})
  })

  test('finds no cause in a busy consumer, and sums up its seconds in a terminal', async () => {
    const store = await create('BUSY')
    const running = nats.inTerminal('consumer watch BUSY C')
    await running.waitFor('stdout', /Watching/)
    await store(2000)
    const answer = (message: Msg) => message.respond(message.string() === '1999' ? '+TERM' : '+ACK')
    startWorker(client, 'BUSY', answer, {batch: 100})
    await running.waitFor('stdout', /answers: .*1 terminated/)
    running.write('\u0003')

    const {stdout} = await running.done
    expect(stdout).toMatch(/#2000 {2}delivery 1 {2}terminated/)
    expect(stdout).toMatch(/2,000 deliveries in \S+: 1,999 acknowledged; 1 terminated\s+No late/)
    expect(stdout.split('\n').length).toBeLessThan(100)
  })

  test('says that there is no worker, and ends after --duration', async () => {
    const store = await create('ALONE')
    await store(2)
    const {stdout, code} = await nats('consumer watch ALONE C --duration 700ms')
    expect(stdout).toContain('WARNING: ALONE > C has 2 messages waiting, no active client')
    expect(code).toBe(0)
  })

  test('ends when the consumer is deleted', async () => {
    await create('GONE')
    const watch = await startWatch(nats, 'GONE')
    await client.api('CONSUMER.DELETE.GONE.C')
    expect(await watch.running.done).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('Consumer GONE > C was deleted'),
    })
    expect(watch.lines()).toMatchObject([{type: 'summary', causes: []}])
    await nats.fails('consumer watch GONE C', 3, 'consumer not found')
  })
})
