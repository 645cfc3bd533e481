import {describe, expect, test} from 'vitest'
import {createJobProgram, range} from '#support/fixtures/jobs.ts'
import {createGate} from '#support/run/gate.ts'
import {startWithPipe} from '#support/run/stalled.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
let streams = 0

/** Creates a stream with jobs, and the consumer C, which delivers each once. */
async function prepare(count: number, config: object = {}) {
  const stream = `S${++streams}`
  await client.createStream(stream)
  await client.storeNumbers(`s${streams}.a`, count)
  await client.api(`CONSUMER.DURABLE.CREATE.${stream}.C`, {
    stream_name: stream,
    config: {durable_name: 'C', ack_policy: 'explicit', max_deliver: 1, ...config},
  })
  const gate = createGate()
  const jobs = createJobProgram(gate.wait)
  const start = (line: string) =>
    nats.start(`${line.replace('STREAM', stream)} ${jobs.flag}`, {alone: true})
  return {stream, gate, jobs, start, info: () => client.api(`CONSUMER.INFO.${stream}.C`)}
}

const SUB = 'sub --stream STREAM --durable C'
const DRAIN = '--drain-timeout 5m'

describe('after SIGTERM, a worker with --drain-timeout', () => {
  test.each([
    [SUB, 3, 0],
    [`${SUB} --terminate-at-end`, 3, 143],
    [`${SUB} --terminate-at-end`, 1, 0],
    ['consumer next STREAM C --count 2', 3, 143],
    ['consumer next STREAM C', 3, 0],
    ['consumer sub STREAM C', 3, 0],
  ])('finishes its job and pulls no other: %s of %i', async (line, count, code) => {
    const {gate, jobs, start, info} = await prepare(count)
    const worker = start(`${line} ${DRAIN}`)
    await jobs.waitFor('begun', 1)
    worker.kill('SIGTERM')
    await worker.waitFor('stderr', /Draining/)
    gate.open()

    expect(await worker.done).toMatchObject({code, stdout: 'done 0\n'})
    expect(await info()).toMatchObject({ack_floor: {stream_seq: 1}, num_pending: count - 1})
  })

  test.each([SUB, 'consumer sub STREAM C'])('finishes what was pushed to it: %s', async (line) => {
    const push = {deliver_subject: `push.${streams}`, max_ack_pending: 3}
    const {gate, jobs, start, info} = await prepare(10, push)
    const worker = start(`${line} ${DRAIN}`)
    await jobs.waitFor('begun', 1)
    worker.kill('SIGTERM')
    await until(async () => !(await info()).push_bound)
    gate.open()

    expect((await worker.done).code).toBe(0)
    expect(jobs.list('finished')).toEqual([0, 1, 2])
    expect(await info()).toMatchObject({ack_floor: {stream_seq: 3}, num_pending: 7})
  })

  test('finishes its job if the reader of stdout and stderr has exited', async () => {
    const {stream, gate, info} = await prepare(2)
    const program = `--command "sh -c 'echo begun; ${gate.wait.replaceAll('"', '')}'"`
    const line = `${SUB.replace('STREAM', stream)} ${program} ${DRAIN} 2>&1`
    const {running, waitForOutput, close} = startWithPipe(nats, line)
    await waitForOutput('begun')
    close()
    running.kill('SIGTERM')
    // The signal is handled by the time another command has run.
    await nats('rtt')
    gate.open()

    expect((await running.done).code).toBe(0)
    expect((await info()).ack_floor.stream_seq).toBe(1)
  })

  test('ends when its pull has expired, if it has no job', async () => {
    const {start, info} = await prepare(0)
    const worker = start(`${SUB} ${DRAIN}`)
    await until(async () => (await info()).num_waiting > 0)
    worker.kill('SIGTERM')
    expect((await worker.done).code).toBe(0)
  })
})

describe('a job that is killed is named', () => {
  const KILLED = /Message 1 on "s\d+\.a": sh was killed; that was its last delivery\n/

  test.each([
    ['without the flag', '', ['SIGTERM'], 143, 'add --drain-timeout'],
    ['at the timeout', '--drain-timeout 200ms', ['SIGTERM'], 143, 'has 200ms'],
    ['after Ctrl+C', DRAIN, ['SIGINT'], 130, '--drain-timeout sets'],
    ['after Ctrl+C while draining', DRAIN, ['SIGTERM', 'SIGINT'], 130, '--drain-timeout sets'],
  ] as const)('%s', async (_, flag, [first, second], code, hint) => {
    const {jobs, start} = await prepare(2)
    const worker = start(`${SUB} ${flag}`)
    await jobs.waitFor('begun', 1)
    worker.kill(first)
    if (second) {
      await worker.waitFor('stderr', /Draining/)
      worker.kill(second)
    }

    expect(await worker.done).toMatchObject({code, stderr: expect.stringMatching(KILLED)})
    expect(worker.stderr()).toContain(hint)
    expect(jobs.list('finished')).toEqual([])
  })

  test('after a second SIGTERM', async () => {
    const {jobs, start} = await prepare(1)
    const worker = start(`${SUB} ${DRAIN}`)
    await jobs.waitFor('begun', 1)
    await until(() => {
      worker.kill('SIGTERM')
      return KILLED.test(worker.stderr())
    })
    expect(jobs.list('finished')).toEqual([])
  })

  test.each([
    [1, [1, 2, 3]],
    [5, [1]],
  ])('with the pushed messages that max deliver %i uses up', async (max, named) => {
    const {jobs, start} = await prepare(3, {deliver_subject: `push.${streams}`, max_deliver: max})
    const worker = start(SUB)
    await jobs.waitFor('begun', 1)
    worker.kill('SIGTERM')
    const {stderr} = await worker.done
    expect([...stderr.matchAll(/Message (\d)/g)].map(([, n]) => Number(n))).toEqual(named)
    expect(stderr.includes('last delivery')).toBe(max === 1)
  })
})

describe('after SIGTERM, reply', () => {
  async function startBusy(subject: string, flags = '') {
    const gate = createGate()
    const jobs = createJobProgram(gate.wait)
    const responder = nats.start(`reply ${subject} ${jobs.flag} ${flags}`, {alone: true})
    await responder.waitFor('stderr', /Listening/)
    const reply = `${subject}-answers`
    const answers = await client.listen(reply)
    await client.publish(...range(40).map((job) => ({subject, reply, data: String(job)})))
    await jobs.waitFor('begun', 16)
    responder.kill('SIGTERM')
    await responder.waitFor('stderr', /Draining/)
    return {gate, jobs, responder, answers}
  }

  test('answers its backlog with --drain-timeout', async () => {
    const {gate, responder, answers} = await startBusy('drained', DRAIN)
    gate.open()
    expect((await responder.done).code).toBe(0)
    await answers.until(40)
    expect(new Set(answers.bodies())).toEqual(new Set(range(40).map((job) => `done ${job}\n`)))
    expect(responder.stderr()).not.toMatch(/hint|Warning/)
  })

  test('starts no program after the deadline, and names those that it kills', async () => {
    const {jobs, responder} = await startBusy('killed')
    const {code, stderr} = await responder.done
    expect(stderr.match(/Killed the command of request #\d+ on "killed"/g)).toHaveLength(16)
    expect(stderr).toContain('Dropped 24 waiting requests')
    expect(stderr).toContain('add --drain-timeout')
    expect(jobs.list('begun')).toEqual(range(16))
    expect(code).toBe(0)
  })
})

test.each([
  ['sub a --drain-timeout 1s', '--drain-timeout needs --command'],
  ['reply a --drain-timeout 0', '--drain-timeout must be greater than 0'],
])('%s is refused', async (line, error) => {
  await nats.fails(line, 2, error)
})

describe('SIGTERM before the end of a stream', async () => {
  await client.createStream('LONG')
  await client.store(range(200).map(() => ({subject: 'long.a', body: 'x'.repeat(200_000)})))

  test.each([
    ['sub --stream LONG --terminate-at-end --raw', 143],
    ['events --stream LONG --terminate-at-end --json', 143],
    // The messages that it has received must be printed within a second, also on a busy machine.
    ['sub --stream LONG --start-sequence 198 --count 1000 --raw', 0],
  ])('%s exits with %i', async (line, code) => {
    const {running, waitForOutput, readAll} = startWithPipe(nats, line)
    await waitForOutput()
    running.kill('SIGTERM')
    await readAll()
    expect((await running.done).code).toBe(code)
  })
})
