import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'

const {nats} = await startServer({jetstream: true})
const cwd = temporaryFolder()
writeFileSync(join(cwd, 'm.proto'), 'syntax = "proto3"; message M {repeated float samples = 1;}')
const samples = Array.from({length: 500}, (_, i) => Math.fround(Math.sin(i)))

test.each([
  ['STORED', '--jetstream'],
  ['CORE', '--quiet'],
])('%s: the time for encoding does not count as a timeout', async (name, flag) => {
  await nats.each([`stream add ${name} --subjects ${name} --defaults`])
  const line = `pub ${name} ${flag} --count 4000 --encode protobuf --schema m.proto:M --timeout 1s`
  expect(await nats(line, {cwd, stdin: JSON.stringify({samples})})).toMatchObject({code: 0})
  expect((await nats.json(`stream info ${name}`)).state.messages).toBe(4000)
})
