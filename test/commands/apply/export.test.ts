import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {accountsConfig, createAccountPicker, startServer} from '#support/servers/server.ts'

let next: ReturnType<typeof createAccountPicker>
beforeAll(async () => {
  next = createAccountPicker(
    await startServer({config: `jetstream: enabled\n${accountsConfig(20)}`}),
  )
})

/** An account, and a folder to write to. */
async function workspace() {
  const {nats, url} = next()
  const cwd = temporaryFolder()
  return {
    ...(await connectTo(url)),
    run: (line: string) => nats(line, {cwd}),
    terminal: (line: string) => nats.inTerminal(line, {cwd}),
    read: (name: string) => readFileSync(join(cwd, name), 'utf8'),
    write: (name: string, text: string) => writeFileSync(join(cwd, name), text),
    cwd,
  }
}

test('export asks before it replaces a file that was written by hand', async () => {
  const {read, write, createStream, terminal} = await workspace()
  await createStream('ORDERS')
  const text = 'streams: [{name: ORDERS}]\n'
  write('nats.yaml', text)

  const running = terminal('export --output nats.yaml')
  await running.waitFor('stdout', /Replace nats\.yaml/)
  running.write('n\r')
  expect((await running.done).code).toBe(1)
  expect(read('nats.yaml')).toBe(text)
})

test('the key << stays text', async () => {
  const {run, createStream} = await workspace()
  await createStream('ORDERS', {metadata: {'<<': 'x'}})
  expect((await run('export --output nats.yaml')).code).toBe(0)
  expect((await run('diff -f nats.yaml')).code).toBe(0)
})

test('export includes everything that other clients can create, but no consumers that servers create', async () => {
  const {run, api, createStream} = await workspace()
  const longest = 'L'.repeat(252)
  await createStream('ORDERS')
  await createStream(longest, {subjects: ['long.a']})
  await createStream(`${longest}M`, {subjects: ['long.b']})

  for (const name of ['KV_', 'KV_a@b', 'OBJ_x@y']) {
    await createStream(name, {subjects: [`odd.${name}`]})
  }

  await createStream('KV_LONG', {subjects: ['$KV.LONG.>'], max_msgs_per_subject: 100})
  const transforms = [{src: 'orders.>', dest: '$KV.LATEST.>'}]
  await createStream('KV_LATEST', {
    subjects: ['$KV.LATEST.>'],
    max_msgs_per_subject: 1,
    sources: [{name: 'ORDERS', subject_transforms: transforms}],
  })

  await createStream('FAR', {
    subjects: undefined,
    mirror: {name: 'ORDERS', external: {api: '$JS.hub.API'}},
    mirror_direct: true,
  })

  for (const name of ['JS_MIRROR_abc', 'JS_SRC_abc', 'MINE']) {
    await api(`CONSUMER.CREATE.ORDERS.${name}`, {
      stream_name: 'ORDERS',
      config: {name, durable_name: name},
    })
  }

  expect(await run('export --output nats/')).toMatchObject({code: 0})
  expect((await run('diff -f nats/')).stdout).toBe('No changes\n')
  expect(await run('export ORDERS')).toMatchObject({
    stdout: expect.not.stringContaining('JS_'),
    code: 0,
  })

  const configs = async () =>
    (await api('STREAM.LIST')).streams.map(({config}: {config: object}) => config)
  const before = await configs()
  for (const {name} of before) await api(`STREAM.DELETE.${name}`)
  expect(await run('apply -f nats/ --yes')).toMatchObject({stderr: '', code: 0})
  expect(await configs()).toEqual(before)
})

test.each(['--js-domain edge', "--js-api-prefix '$JS.edge.API'"])(
  'manifests have the domain of %s',
  async (flag) => {
    const {nats} = await startServer({config: 'jetstream {domain: edge}'})
    await nats.each([
      'stream add S --subjects s --defaults',
      'consumer add S C --pull --defaults',
      'kv add B',
    ])
    const cwd = temporaryFolder()

    const line = `export --format kubernetes ${flag}`
    expect((await nats(line)).stdout.match(/^ {2}jsDomain: edge$/gm)).toHaveLength(3)
    await nats(`${line} --output all.yaml`, {cwd})
    expect(await nats(`${line} --output all.yaml`, {cwd})).toMatchObject({
      code: 0,
      stderr: expect.not.stringContaining('WARNING'),
    })
    expect((await nats(`diff -f all.yaml ${flag}`, {cwd})).stdout).toBe('No changes\n')
  },
)
