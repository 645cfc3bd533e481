import {describe, expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'

describe.each(['2.9', '2.10', 'newest'] as const)('without a terminal, on %s', async (version) => {
  const {nats} = await startServer({jetstream: true, version})
  await nats.each(['stream add S --subjects s.* --defaults'])

  test.each([
    'stream add ORDERS --subjects orders.> --storage file --replicas 1',
    'stream add MIRROR --mirror S',
    'stream add COPY --source S',
    'consumer add S worker --pull --deliver all --ack explicit',
    'consumer add S plain',
    'consumer add S push --target out --filter s.a',
    'consumer add S recent --pull --deliver 1h --backoff linear',
  ])('%s can be repeated', async (line) => {
    expect(await nats(line)).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^.* get their defaults. These cannot be changed later: .*\n$/),
    })
    expect(await nats(line)).toMatchObject({code: 0, stderr: ''})
  })

  test.each([
    ['A', '--filter s.a'],
    ['B', '--max-pending 5'],
    ['C', '--inactive-threshold 1h'],
    ['D', '--wait 1m'],
  ])('defaults do not change consumer %s with %s', async (name, flags) => {
    const line = `consumer add S ${name} --pull`
    const {config} = await nats.json(`${line} ${flags} --defaults`)
    await nats.fails(line, 8, 'add --update')
    await nats.fails(`${line} --dry-run`, 8, 'already exists')
    expect((await nats.json(`consumer info S ${name}`)).config).toEqual(config)

    const {code, stdout, stderr} = await nats(`${line} --defaults --json`)
    expect({code, stderr}).toEqual({code: 0, stderr: expect.stringContaining('replaces settings')})
    expect(JSON.parse(stdout).config).not.toEqual(config)
  })

  test('a start that was given as a duration can be repeated with --defaults', async () => {
    const line = 'consumer add S hour --pull --deliver 1h --defaults'
    const {config} = await nats.json(line)
    expect((await nats.json(line)).config).toEqual(config)
    await nats.fails(line.replace('1h', '2h'), 1, 'start time can not be updated')
  })

  test('defaults do not change a stream', async () => {
    await nats.each(['stream add T --subjects t --max-age 1d --defaults'])
    await nats.fails('stream add T --subjects t', 8, 'already in use')
  })
})

test('a consumer can be repeated with settings that the server has chosen', async () => {
  const {nats} = await startServer({jetstream: true})
  const line = 'consumer add S C --pull --pinned-groups g --pause 1h'
  await nats.each([
    'stream add S --subjects s --limit-consumer-max-pending 7 --limit-consumer-inactive 1h',
    line,
  ])
  expect((await nats(line)).code).toBe(0)
  await nats.fails(`${line} --dry-run`, 0, 'exists with this configuration')
  expect((await nats(`${line} --description new --defaults --dry-run`)).code).toBe(10)
  expect((await nats(`${line.replace(' C ', ' D ')} --dry-run`)).code).toBe(10)
})
