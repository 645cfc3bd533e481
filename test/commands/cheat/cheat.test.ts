import {readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'

test('lists the topics', async () => {
  const {topics} = await nats.json('cheat')
  expect(topics).toEqual(expect.arrayContaining(['kv', 'publish', 'stream']))
  expect((await nats('cheat --list')).stdout).toBe(`${topics.join('\n')}\n`)

  const {stdout} = await nats('cheat')
  expect(stdout.split('\n\n')[0]!.split(/,\s/)).toEqual(topics)
  expect(stdout.split('\n').length).toBeLessThan(10)
})

test('shows common commands first, and each command once', async () => {
  const {stdout} = await nats('cheat stream')
  const commands = stdout
    .matchAll(/^# .*\nnats stream ((?:cluster )?\S+)/gm)
    .map(([, name]) => name)
    .toArray()
  expect(commands.slice(0, 3)).toEqual(['add', 'ls', 'info'])
  expect(commands).toEqual([...new Set(commands)])
  expect(commands).toContain('cluster step-down')
})

test('shows the examples of a topic or alias', async () => {
  const {stdout} = await nats('cheat kv')
  expect(stdout).toContain('nats kv put CONFIG')
  expect(stdout).not.toContain('<%')
  expect((await nats('cheat sub')).stdout).toBe((await nats('cheat subscribe')).stdout)
  await nats.fails('cheat nothing', 3, 'no examples for "nothing"')
})

test('writes files for the cheat program, and replaces others only with --force', async () => {
  const folder = temporaryFolder()
  const {topics} = await nats.json(['cheat', '--save', folder])
  expect(readdirSync(folder).sort()).toEqual(topics.toSorted())
  const examples = readFileSync(join(folder, 'kv'), 'utf8')
  expect(examples).toMatch(/^# \w.*\nnats kv /)

  writeFileSync(join(folder, 'kv'), 'mine')
  await nats.fails(['cheat', '--save', folder], 2, '--force')
  expect(readFileSync(join(folder, 'kv'), 'utf8')).toBe('mine')
  expect((await nats(['cheat', '--save', folder, '--force'])).code).toBe(0)
  expect(readFileSync(join(folder, 'kv'), 'utf8')).toBe(examples)
})
