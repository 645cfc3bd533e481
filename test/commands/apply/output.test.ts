import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {testOnLinux} from '#support/linux.ts'
import {accountsConfig, createAccountPicker, startServer} from '#support/servers/server.ts'

const next = createAccountPicker(
  await startServer({config: `jetstream: enabled\n${accountsConfig(3)}`}),
)

/** A shell script that runs a command after the reader of its stdout has exited. */
const withoutReader = (command: string) =>
  `mkfifo pipe; (exec 3< pipe) & exec 4> pipe; wait; ${command} >&4; echo "code $?"`

test('apply completes its work when the reader of stdout exits', async () => {
  const {nats} = next()
  const cwd = temporaryFolder()
  const names = Array.from({length: 20}, (_, i) => `S${i}`)
  writeFileSync(
    join(cwd, 'a.yaml'),
    `streams: [${names.map((name) => `{name: ${name}}`).join(', ')}]`,
  )
  expect(await nats.shell(withoutReader('nats apply -f a.yaml --yes'), {cwd})).toMatchObject({
    stdout: 'code 0\n',
  })
  expect(await nats.json('stream ls --names')).toHaveLength(names.length)
})

test('apply reports its failures when the reader of stdout exits', async () => {
  const {nats} = next()
  const cwd = temporaryFolder()
  writeFileSync(join(cwd, 'a.yaml'), 'streams: [{name: BAD, replicas: 3}, {name: GOOD}]')
  const line = withoutReader('nats apply -f a.yaml --yes --json')
  expect(await nats.shell(line, {cwd})).toMatchObject({
    stdout: 'code 9\n',
    stderr: expect.stringContaining('1 of 2 changes not applied'),
  })
})

testOnLinux('/dev/full', 'apply completes its work before it reports a full disk', async () => {
  const {nats} = next()
  const line = 'nats apply -f - --yes > /dev/full <<< "streams: [{name: A}]"; echo "code $?"'
  expect(await nats.shell(line)).toMatchObject({
    stdout: 'code 1\n',
    stderr: expect.stringContaining('no space left'),
  })
  expect(await nats.json('stream ls --names')).toEqual(['A'])
})
