// An age that decides a deletion counts from the server's clock. With a wrong local clock, what was
// stored just now must be younger than an hour, and older than no time at all.

import {describe, expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const HOUR = 3_600_000

describe.each([
  ['ahead', 3 * HOUR],
  ['behind', -3 * HOUR],
])('with a clock that is %s', async (_, offset) => {
  const {nats, url} = await startServer({jetstream: true})
  const client = await connectTo(url)

  const shift = `const {now} = Date; Date.now = () => now() + ${offset}`
  const env = {NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(shift)}`}
  const run = (line: string) => nats(line, {env, alone: true})
  const json = async (line: string) => JSON.parse((await run(`${line} --json`)).stdout)
  const names = async (line: string) => (await run(line)).stdout.split(/\s+/)

  test('stream purge --before', async () => {
    await client.createStream('PURGED')
    await client.storeNumbers('purged.a', 3)
    expect(await json('stream purge PURGED --before 1h -f')).toMatchObject({purged: 0})
    expect(await json('stream purge PURGED --before 1ms -f')).toMatchObject({purged: 3})
  })

  test('stream purge warns of a time that is in the future of the server', async () => {
    await client.createStream('FUTURE')
    const purge = async (ahead: number) => {
      const time = new Date(Date.now() + ahead).toISOString()
      return (await run(`stream purge FUTURE --before ${time} -f`)).stderr
    }
    expect(await purge(HOUR)).toContain('--before is in the future')
    expect(await purge(-HOUR)).not.toContain('future')
  })

  test('consumer reset --from', async () => {
    await client.createStream('RESET')
    await client.storeNumbers('reset.a', 3)
    await nats('consumer add RESET C --pull --defaults')
    expect(await json('consumer reset RESET C --from 1h -f')).toMatchObject({num_pending: 3})
    expect(await json('consumer reset RESET C --from 1ms -f')).toMatchObject({num_pending: 0})
  })

  test.each([
    ['stream find', 'FOUND'],
    ['consumer find FOUND', 'WORKER'],
  ])('%s', async (command, name) => {
    await client.createStream('FOUND')
    await client.storeNumbers('found.a', 1)
    await nats('consumer add FOUND WORKER --pull --defaults')
    await nats('consumer next FOUND WORKER')
    const filters = (age: string) => [
      `--idle ${age}`,
      `--created ${age}`,
      `--expression 'info.created < now() - duration("${age}")'`,
    ]
    for (const filter of filters('1h')) {
      expect(await names(`${command} ${filter}`), filter).not.toContain(name)
    }
    for (const filter of filters('1ms')) {
      expect(await names(`${command} ${filter}`), filter).toContain(name)
    }
  })

  test.each([
    'stream cat READ --raw --from',
    'stream view READ --raw --since',
    'sub --stream READ --raw --terminate-at-end --since',
  ])('%s', async (command) => {
    await client.createStream('READ', {max_msgs: 1})
    await client.nc.request('read.a', 'body')
    expect((await run(`${command} 1h`)).stdout).toContain('body')
    expect((await run(`${command} 1ms`)).stdout).not.toContain('body')
  })

  test('the start of a consumer, pauses and schedules', async () => {
    await client.createStream('TIMED', {allow_msg_schedules: true, allow_rollup_hdrs: true})
    const expectInHours = (time: string, hours: number) =>
      expect((Date.parse(time) - Date.now()) / HOUR).toBeCloseTo(hours, 1)

    const add = 'consumer add TIMED C --pull --deliver 1h --pause 1h --defaults'
    const {config} = await json(add)
    expectInHours(config.opt_start_time, -1)
    expectInHours(config.pause_until, 1)
    expect((await json(add)).config.opt_start_time).toBe(config.opt_start_time)
    expectInHours((await json('consumer copy TIMED C D --deliver 2h')).config.opt_start_time, -2)
    expectInHours((await json('consumer pause TIMED C 2h -f')).pause_until, 2)

    await run('pub timed.a x --schedule-after 1h --schedule-dest timed.b')
    const {stdout} = await nats('stream get TIMED 1')
    expectInHours(/@at (\S+)/.exec(stdout)![1]!, 1)
  })

  test('kv compact', async () => {
    await nats('kv add COMPACTED')
    await nats('kv put COMPACTED key value')
    await nats('kv del COMPACTED key -f')
    expect(await json('kv compact COMPACTED -f')).toMatchObject({purged: 0})
    expect(await json('kv compact COMPACTED --older-than 1ms -f')).toMatchObject({purged: 1})
  })

  test('object del --orphans', async () => {
    await nats('object add FILES')
    await client.store([{subject: '$O.FILES.C.upload', body: 'chunk'}])
    const remove = (age: string) => json(`object del FILES --orphans --older-than ${age} -f`)
    expect((await remove('1h')).orphans).toHaveLength(0)
    expect((await remove('1ms')).orphans).toHaveLength(1)
  })

  test('dead-letters drop', async () => {
    await nats('dead-letters setup')
    await client.createStream('JOBS')
    await client.storeNumbers('jobs.a', 1)
    await nats('consumer add JOBS PACKER --pull --defaults')
    await nats('consumer next JOBS PACKER --term')
    await until(async () => (await nats.json('dead-letters ls')).length > 0)

    const isSelected = async (filter: string) =>
      (await run(`dead-letters drop ${filter} --dry-run`)).code === 10
    const olderThan = (age: string) => `--expression 'given_up < now() - duration("${age}")'`
    expect(await isSelected('--since 1h')).toBe(true)
    expect(await isSelected('--since 1ms')).toBe(false)
    expect(await isSelected(olderThan('1h'))).toBe(false)
    expect(await isSelected(olderThan('1ms'))).toBe(true)
  })
})
