import {expect, test} from 'vitest'
import {nats} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'

test('maps a subject', async () => {
  const {stdout, stderr, code} = await nats("server mappings 'a.*.*' 'b.$2.$1' a.x.y")
  expect({stdout, stderr, code}).toEqual({stdout: 'b.y.x\n', stderr: '', code: 0})
  expect(await nats.json("server mapping 'a.*' 'b.$1' a.x")).toEqual({
    subject: 'a.x',
    mapped: 'b.x',
  })
})

test('fails if the subject does not match', async () => {
  const {stdout} = await nats.fails(
    "server mappings 'a.*' 'b.$1' x",
    1,
    'subject "x" does not match "a.*"',
  )
  expect(stdout).toBe('')
})

test('maps each line of stdin', async () => {
  const line = "server mappings 'a.*' 'b.$1'"
  const {stdout, stderr, code} = await nats(line, {stdin: 'a.1\r\nx\na.*\na.2'})
  expect({stdout, code}).toEqual({stdout: 'b.1\n\n\nb.2\n', code: 9})
  expect(stderr).toMatch(
    /subject "x" does not match "a\.\*"\n.*"a\.\*" has a wildcard.*\n.*2 of 4 subjects/,
  )
  expect((await nats(`${line} --json`, {stdin: 'a.1\nx\n'})).stdout).toBe(
    '{"subject":"a.1","mapped":"b.1"}\n{"subject":"x"}\n',
  )
  expect((await nats(line, {stdin: 'x\n'})).code).toBe(1)
})

test('prompts for subjects until one is empty', async () => {
  const terminal = nats.inTerminal('server mappings')
  const answers: [RegExp, string][] = [
    [/Source subject/, 'a.*'],
    [/Destination/, 'b.$1'],
    [/Subject to test/, 'a.1'],
    [/b\.1\r\n.*Subject to test/s, 'x'],
    [/does not match.*Subject to test/s, ''],
  ]

  for (const [question, answer] of answers) {
    await terminal.waitFor('stdout', question)
    terminal.write(`${answer}\r`)
  }

  expect((await terminal.done).code).toBe(0)
})

testRefusals('server mappings', [
  ['', 'cannot prompt for "Source subject"\nnats: hint: pass SOURCE instead'],
  ['a', 'cannot prompt for "Destination"\nnats: hint: pass DEST instead'],
  ["'a.*' 'b.{{bogus(1)}}' a.x", 'invalid mapping destination: unknown function in {{bogus(1)}}'],
  ["'a.*' b.* a.x", 'has a wildcard: refer to the wildcards of SOURCE'],
  ["'a.*' b 'a.*'", 'subject "a.*" has a wildcard'],
  ['a..b c a', 'SOURCE "a..b" has an empty token'],
])
