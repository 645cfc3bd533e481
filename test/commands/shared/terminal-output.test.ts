import {chmodSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'

const {nats} = await startServer({jetstream: true})
await nats.each([
  'stream add ORDERS --subjects orders.* --defaults',
  'consumer add ORDERS WORKER --pull --defaults',
  'kv add CONFIG',
  'kv put CONFIG theme dark',
  'object add FILES',
])

const GO = {env: {NATS_COMPAT: 'go'}}
const toLines = ({stdout}: {stdout: string}) => stdout.trimEnd().split(/\r?\n/)

describe('help that nobody asked for', () => {
  test.each([
    ['', 0],
    ['stream', 2],
    ['server', 2],
  ])('of "nats %s" is short only in a terminal', async (topic, code) => {
    const words = topic ? [topic] : []
    const shown = await nats.shownInTerminal(words)
    expect(shown.code).toBe(code)
    expect(toLines(shown).length).toBeLessThan(24)
    expect(toLines(await nats.shownInTerminal(words, GO)).length).toBeGreaterThan(24)

    const {stdout, stderr} = await nats(words)
    expect(stdout + stderr).toBe((await nats([...words, '--help'])).stdout)
  })
})

describe('the outcome of a change', () => {
  test('is the last line in a terminal, and is not repeated', async () => {
    const cwd = temporaryFolder()
    const options = {cwd, home: temporaryFolder(), env: {NO_COLOR: '1'}}
    writeFileSync(join(cwd, 'f'), 'text')

    for (const [line, outcome] of [
      ['stream add S --subjects s --defaults', 'Stream S was created'],
      ['stream add S --subjects s --defaults', 'Stream S exists with these settings'],
      ['stream edit S --max-age 1h -f', 'Stream S was updated'],
      ['stream copy S T --subjects t', 'Stream T was created'],
      ['stream purge S -f', '] Purged 0 messages from S'],
      ['consumer add S C --pull --defaults', 'Consumer S > C was created'],
      ['consumer add S C --pull --wait 5s --defaults -f', 'Consumer S > C was updated'],
      ['consumer edit S C --wait 1m -f', 'Consumer S > C was updated'],
      ['consumer copy S C D', 'Consumer S > D was created'],
      ['consumer reset S C -f', 'Consumer S > C was reset'],
      ['stream backup T saved', ''],
      ['backup edit saved edited', 'Wrote the edited backup to '],
      ['stream rm T -f', ''],
      ['stream restore saved', 'Stream T was restored'],
      ['stream seal T -f', 'Stream T was sealed'],
      ['kv add B', 'Bucket B was created'],
      ['kv edit B --history 3', 'Bucket B was updated'],
      ['kv edit B --history 3', 'Bucket B was not changed'],
      ['kv put B k v', ''],
      ['kv revert B k 1 --force', 'Reverted B > k to revision 1'],
      ['object add O', 'Bucket O was created'],
      ['object edit O --description d', 'Bucket O was updated'],
      ['object put O f', 'Stored O > f'],
      ['object rm O f -f', '] Removed O > f'],
      ['object seal O -f', 'O has been sealed'],
      ['auth operator add OP', 'Operator OP was created'],
      ['auth account add A --defaults', 'Account A was created'],
      ['auth account edit A --connections 5', 'Account A was updated'],
      ['auth account keys add A reader', 'Role reader was added to account A'],
      ['auth user add kim A --defaults', 'User kim was created'],
    ] as const) {
      const shown = await nats.shownInTerminal(line, options)
      expect(shown.code, shown.stdout).toBe(0)
      if (!outcome) continue
      expect(toLines(shown).at(-1), line).toContain(outcome)
      expect(shown.stdout.split(outcome), line).toHaveLength(2)
    }
  })

  test.each([
    ['stream edit ORDERS -f', 'Stream ORDERS'],
    ['consumer edit ORDERS WORKER -f', 'Consumer ORDERS > WORKER'],
    ['kv edit CONFIG', 'Bucket CONFIG'],
    ['object edit FILES', 'Bucket FILES'],
  ])('of %s follows only the differences in a terminal', async (line, title) => {
    const shown = await nats.shownInTerminal(`${line} --description one`, {env: {NO_COLOR: '1'}})
    expect(toLines(shown)).toEqual([
      'Differences (-old +new):',
      '+ description: "one"',
      `${title} was updated`,
    ])
    expect((await nats(`${line} --description two`)).stdout).toContain('Description: two')
    const likeGo = await nats.shownInTerminal(`${line} --description three`, GO)
    expect(likeGo.stdout).toMatch(/Description.*three/)
  })

  test.each([
    ['stream add ONE --subjects one --max-msgs 7 --defaults', 'Maximum Messages: 7', 'ONE'],
    ['stream copy ORDERS TWO --subjects two', 'Subjects: two', 'TWO'],
    ['consumer add ORDERS ONE --pull --wait 7s --defaults', 'Ack Wait: 7.00s', 'ORDERS ONE'],
    ['consumer copy ORDERS WORKER TWO', 'Unprocessed Messages: 0', 'ORDERS TWO'],
    ['kv add ONE --history 7', 'History Kept: 7', 'ONE'],
    ['object add ONE --ttl 7h', 'TTL: 7h', 'ONE'],
  ])('of %s follows only the main settings in a terminal', async (line, row, names) => {
    const shown = await nats.shownInTerminal(line, {env: {NO_COLOR: '1'}})
    expect(toLines(shown).length).toBeLessThan(10)
    expect(shown.stdout).toContain(row)
    expect(shown.stdout).toContain(`To see all settings: nats ${line.split(' ')[0]} info ${names}`)

    for (const whole of [await nats(line), await nats.shownInTerminal(line, GO)]) {
      expect(whole.stdout).toContain('Information for')
      expect(whole.stdout + whole.stderr).not.toContain('To see all settings')
    }
  })

  test('of a deletion follows only what is left in a terminal', async () => {
    await nats.each(['stream add LEFT --subjects left', 'pub left x --count 3 --jetstream'])
    await nats('object put FILES --name gone', {stdin: 'x'})
    for (const [line, rest] of [
      ['stream purge LEFT --keep 2 -f', 'LEFT now has 2 messages'],
      ['object rm FILES gone -f', 'FILES now uses'],
    ] as const) {
      const shown = await nats.shownInTerminal(line)
      expect(toLines(shown)).toEqual([expect.stringContaining(rest), expect.any(String)])
    }
  })

  test('stays where scripts find it', async () => {
    const add = 'stream add P --subjects p --defaults'
    for (const result of [await nats(add), await nats.shownInTerminal(add, GO)]) {
      expect(toLines(result)[0]).toBe('Stream P was created')
      expect(toLines(result).at(-1)).toContain('Active Consumers')
    }
    expect((await nats('kv add PIPED')).stdout).not.toContain('was created')
    expect(toLines(await nats.shownInTerminal(`${add} --json`)).at(-1)).toBe('}')
  })

  test('is not claimed by a dry run', async () => {
    const {stdout} = await nats.shownInTerminal('kv add DRY --dry-run')
    expect(stdout).not.toContain('was created')
  })
})

test.each([
  'pub HEARTBEAT alive',
  'sub HEARTBEAT --wait 10ms',
  'request orders.new x -H nats-msg-id:1',
  'request orders.new x --count 1',
])('correct use prints no advice: %s', async (line) => {
  const {stdout, code} = await nats.shownInTerminal(line)
  expect(code).toBe(0)
  expect(stdout).not.toMatch(/\bnats [a-z]/)
})

test.each([
  'stream info CONFIG',
  'stream info orders',
  'consumer info WORKER ORDERS',
  'consumer info ORDERS worker',
])('%s gets the same hint in a terminal as in a script', async (line) => {
  const [hint] = /nats: hint: .*/.exec((await nats(line)).stderr)!
  const {stdout, code} = await nats.shownInTerminal(line, {env: {NO_COLOR: '1'}})
  expect(stdout).toContain(hint)
  expect(code).toBe(3)
})

describe('a synonym', () => {
  test.each([
    ['kv keys CONFIG', 'kv ls CONFIG'],
    ['kv read CONFIG theme --raw', 'kv get CONFIG theme --raw'],
    ['--timeout 9s consumer keys ORDERS --names', 'consumer ls ORDERS --names'],
    ['stream describe ORDERS', 'stream info ORDERS'],
    ['stream describe --help', 'stream info --help'],
    ['ls --names', 'stream ls --names'],
  ])('of a command that only reads runs: %s', async (line, ours) => {
    const withoutTimes = (text: string) => text.replaceAll(/[\d.]+m?s\b/g, '')
    const {stdout, stderr, code} = await nats(line)
    expect({stderr, code}).toEqual({stderr: '', code: 0})
    expect(withoutTimes(stdout)).toBe(withoutTimes((await nats(ours)).stdout))
  })

  test.each([
    'kv set CONFIG a b',
    'stream drop ORDERS',
    'consumer read ORDERS WORKER',
    'consume orders.new',
    'stream tail ORDERS',
    'stream head ORDERS',
    'stream LOGS',
    'kv backup CONFIG folder',
    'bench kv read',
    'keys CONFIG',
    'list streams',
  ])('that changes something or takes other arguments only gets a hint: %s', async (line) => {
    await nats.fails(line, 2, 'did you mean')
  })

  test('does not replace a plugin', async () => {
    const folder = temporaryFolder()
    writeFileSync(join(folder, 'nats-whoami'), '#!/bin/sh\necho "$@"\n')
    chmodSync(join(folder, 'nats-whoami'), 0o755)
    const {stdout} = await nats('whoami now', {env: {PATH: `${folder}:${process.env.PATH}`}})
    expect(stdout).toBe('now\n')
  })
})
