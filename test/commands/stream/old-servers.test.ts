import {writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startVersionProxy} from '#support/proxies/version.ts'
import {startServer} from '#support/servers/server.ts'

describe.each(['2.9', '2.10'] as const)('nats-server %s', async (version) => {
  const {nats} = await startServer({jetstream: true, version})
  const isTooOld = (needed: string) => Number(version.slice(2)) < Number(needed.slice(2))

  test('supports creating, changing, reading, purging and deleting streams', async () => {
    const created = await nats.json(
      'stream add OLD --subjects old --max-age 1h --discard new --max-msgs 10 --defaults',
    )
    expect(created.config).toMatchObject({
      max_age: 3_600_000_000_000,
      discard: 'new',
      max_msgs: 10,
      allow_direct: true,
    })
    expect((await nats('stream edit OLD --max-msgs 20 --force')).stdout).toContain(
      '+ max_msgs: 20\nStream OLD was updated',
    )
    expect((await nats('stream info OLD')).stdout).toContain('Maximum Messages: 20\n')
    expect(await nats.json('stream subjects OLD')).toEqual({})
    expect(await nats.json('stream gaps OLD')).toEqual([])
    expect((await nats('stream report')).stdout).toContain('│ OLD    │ File    │')
    expect(await nats.json('stream find --replicas 1')).toEqual(['OLD'])
    expect((await nats('stream purge OLD --force')).stdout).toMatch(/^Purged 0 messages/)
    expect((await nats('account info')).stdout).toContain('Streams: 1\n')
    expect((await nats('stream rm OLD --force')).code).toBe(0)
  })

  test('is not sent features that it lacks', async () => {
    const features: [flag: string, since: string][] = [
      ['--persist-mode async', '2.12'],
      ['--compression s2', '2.10'],
      ['--first-sequence 5', '2.10'],
      ['--metadata a=b', '2.10'],
      ['--allow-msg-ttl', '2.11'],
      ['--subject-del-markers-ttl 1h', '2.11'],
      ['--allow-batch', '2.12'],
      ['--allow-fast', '2.14'],
      ['--allow-counter', '2.12'],
      ['--allow-schedules', '2.12'],
    ]

    const add = (list: typeof features) =>
      `stream add NEW --subjects new ${list.map(([flag]) => flag).join(' ')} --defaults`
    const {stderr} = await nats.fails(add(features), 1, 'too old for: ')

    for (const [flag, since] of features) {
      expect(stderr.includes(`${flag.split(' ')[0]} (${since}.0)`), flag).toBe(isTooOld(since))
    }

    expect(await nats(add(features.filter(([, since]) => !isTooOld(since))))).toMatchObject({
      stderr: '',
      code: 0,
    })
    await nats('stream rm NEW --force')
  })

  test('is not sent a file with unknown fields', async () => {
    const file = join(temporaryFolder(), 'new.json')
    await writeFile(file, '{"name":"FILE","subjects":["file"],"allow_msg_ttl":true,"max_mgs":5}')
    await nats.fails(
      `stream add --config ${file}`,
      2,
      `--config: ${file}: fields unknown to servers up to 2.15: max_mgs`,
    )
    await writeFile(
      file,
      '{"name":"FILE","subjects":["file"],"allow_msg_ttl":true,"compression":"none"}',
    )

    const tooNew = `--config: ${file}: server version ${version}.`
    const {stderr} = await nats.fails(`stream add --config ${file}`, 2, tooNew)
    expect(stderr).toContain(' does not support --allow-msg-ttl (2.11.0)\n')
    expect(await nats.json('stream ls --names')).toEqual([])
    await writeFile(file, '{"name":"FILE","subjects":["file"],"allow_msg_ttl":false}')
    expect((await nats(`stream add --config ${file}`)).code).toBe(0)
    await nats('stream rm FILE --force')
  })

  test('is not sent a preferred leader', async () => {
    await nats.fails(
      'stream cluster step-down NEW --preferred n1',
      1,
      'too old for: --preferred (2.11.0)',
    )
  })

  test('is not sent settings of consumers that it would ignore', async () => {
    await nats('stream add ORDERS --subjects orders.> --defaults')
    const add = 'consumer add ORDERS C --pull --defaults'
    const {stderr} = await nats.fails(
      `${add} --filter a --filter b --metadata k=v --pause 1h`,
      1,
      'too old for: ',
    )

    for (const [feature, since] of [
      ['filter_subjects', '2.10'],
      ['--metadata', '2.10'],
      ['--pause', '2.11'],
    ]) {
      expect(stderr.includes(`${feature} (${since}.0)`), feature).toBe(isTooOld(since!))
    }

    expect((await nats.json(`${add} --filter orders.a`)).config).toMatchObject({
      filter_subject: 'orders.a',
    })
  })
})

test('a stream that lacks a setting is deleted again only if it was never used', async () => {
  const server = await startServer({jetstream: true, version: '2.10'})
  const {url} = await startVersionProxy(server, '2.15.4')
  const add = (name: string) => `stream add ${name} --subjects ${name} --retention work --defaults`
  await server.nats.each([
    add('JOBS'),
    'consumer add JOBS W --pull --defaults',
    'pub JOBS x --jetstream',
    'consumer next JOBS W',
  ])

  for (const name of ['JOBS', 'NEW']) {
    const line = `${add(name)} --allow-batch --minimal-requests --server ${url}`
    await server.nats.fails(line, 1, '--allow-batch')
  }
  expect(await server.nats.json('stream ls --names')).toEqual(['JOBS'])
  expect((await server.nats('consumer info JOBS W')).code).toBe(0)
})
