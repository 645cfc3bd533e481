import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {createGate} from '#support/run/gate.ts'
import {connectTo} from '#support/servers/client.ts'
import {accountsConfig, createAccountPicker, startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true, config: accountsConfig(15)})
const pickAccount = createAccountPicker(server)
const CONFIG = {
  durable_name: 'C',
  deliver_policy: 'all',
  ack_policy: 'explicit',
  priority_policy: 'pinned_client',
  priority_groups: ['jobs'],
  priority_timeout: 3600e9,
}

async function prepare() {
  const {nats, url} = pickAccount()
  const client = await connectTo(url)
  await client.createStream('S')
  await client.storeNumbers('s.a', 3)
  const cwd = temporaryFolder()

  const deploy = async (line: string, fields: object) => {
    const config = {...CONFIG, ...fields}
    writeFileSync(join(cwd, 'c.json'), JSON.stringify(config))
    const {durable_name: name, ...rest} = config
    const file = {streams: [{name: 'S', consumers: [{name, ...rest}]}]}
    writeFileSync(join(cwd, 'all.json'), JSON.stringify(file))
    const {code, stderr} = await nats(line, {cwd})
    expect(code, stderr).toBe(0)
  }
  await deploy(ADD, {})
  return {nats, deploy, info: () => client.api('CONSUMER.INFO.S.C')}
}

const ADD = 'consumer add S --config c.json'
const EDIT = 'consumer edit S C --config c.json --force'
const APPLY = 'apply all.json --yes'
const PAUSE = 'consumer pause S C 1h --force'

describe.each([ADD, EDIT, APPLY])('%s keeps the pause, the position and the pin', (line) => {
  test.each([undefined, '2020-01-02T03:04:05Z', '0001-01-01T00:00:00Z'])(
    'with a pause_until of %s',
    async (until) => {
      const {nats, deploy, info} = await prepare()
      await nats.each(['consumer next S C', PAUSE])
      const {config, ack_floor, priority_groups} = await info()
      expect(priority_groups[0].pinned_client_id).toBeDefined()

      for (const change of [{}, {description: 'new'}]) {
        await deploy(line, {pause_until: until, ...change})
        expect(await info()).toMatchObject({
          paused: true,
          config: {pause_until: config.pause_until, ...change},
          ack_floor,
          priority_groups,
        })
      }
    },
  )
})

test.each([EDIT, APPLY])('null ends a pause in %s', async (line) => {
  const {nats, deploy, info} = await prepare()
  await nats(PAUSE)
  await deploy(line, {pause_until: null})
  expect((await info()).paused).toBeFalsy()
})

test('deleting the line in the editor ends a pause', async () => {
  const {nats, info} = await prepare()
  await nats(PAUSE)
  const env = {EDITOR: "sed -i.old '/^pause_until/d'"}
  expect((await nats('consumer edit S C --interactive --force', {env})).code).toBe(0)
  expect((await info()).paused).toBeFalsy()
})

test('an edit keeps a pause that began while the editor was open', async () => {
  const {nats, info} = await prepare()
  const gate = createGate()
  const env = {EDITOR: `echo editing; ${gate.wait}; echo 'description: new' >>`}
  const editing = nats.start('consumer edit S C --interactive --force', {env, alone: true})
  await editing.waitFor('stdout', /editing/)
  await nats(PAUSE)
  gate.open()
  await editing.done
  expect((await info()).paused).toBe(true)
})

test('export omits a pause that is over', async () => {
  const {nats} = await prepare()
  await nats(PAUSE)
  expect((await nats('export')).stdout).toContain('pause_until')
  await nats(`request '$JS.API.CONSUMER.PAUSE.S.C' '{"pause_until": "2020-01-02T03:04:05Z"}'`)
  expect((await nats('export')).stdout).not.toContain('pause_until')
})
