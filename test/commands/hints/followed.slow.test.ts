import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {readHint} from '#support/run/hints.ts'
import {startServer} from '#support/servers/server.ts'

const {nats} = await startServer({jetstream: true})
await nats.each([
  "stream add ORDERS --subjects 'orders.>' --defaults",
  "stream add 'A$B&C' --subjects odd --defaults",
  "consumer add 'A$B&C' 'x;y' --target pushed --defaults",
  'kv add CONFIG',
  'kv put CONFIG app.json 1',
  'object add FILES',
])

async function expectSuccess(script: string, cwd?: string) {
  const {code, stderr} = await nats.shell(script, {cwd})
  expect(code, `${script}\n${stderr}`).toBe(0)
  return stderr
}

describe('the command in a hint works in a shell', () => {
  test.each([
    ['stream info MISSING', 3],
    ["consumer info 'A$B&C' MISSING", 3],
    ['kv get MISSING key', 3],
    ['kv get CONFIG missing', 3],
    ['object get FILES missing', 3],
    ['kv info ORDERS', 3],
    ['strem ls', 2],
  ])('%s', async (line, code) => {
    const hint = await readHint(nats, line, code)
    await expectSuccess(/nats [^`?]+/.exec(hint)![0].replace(/^nats stream$/, '$& ls'))
  })

  test.each([
    ['kv put CONFIG lease 1 --ttl 1h', 1, ''],
    ['bench kv get --msgs 5', 3, '--msgs 5'],
    ['bench object get --msgs 2', 3, '--msgs 2'],
    ['bench js ordered --msgs 5 --stream FILLED', 3, '--msgs 5'],
  ])('and then %s works', async (line, code, less) => {
    const hint = await readHint(nats, line, code)
    const command = /nats .*?(?= allows|$)/.exec(hint)![0]
    await expectSuccess(`${command} ${less || '--force'}`)
    await expectSuccess(`nats ${line}`)
  })

  test.each(['fast', 'atomic'])('bench js pub %s gets a stream of its own', async (mode) => {
    const before = await nats.json('stream info ORDERS')
    const hint = await readHint(nats, `bench js pub ${mode} orders.a --stream ORDERS --msgs 5`, 1)
    const command = /nats .*/.exec(hint)![0].replace(/SUBJECT|NAME/g, mode)
    await expectSuccess(`${command} --msgs 5`)
    await expectSuccess(`nats bench js pub ${mode} ${mode} --stream ${mode} --msgs 5`)
    expect((await nats.json('stream info ORDERS')).config).toEqual(before.config)
  })

  test('bench js pub without a mode', async () => {
    const hint = await readHint(nats, 'bench js pub measured', 2)
    expect(hint).toContain('sync, async, atomic or fast')
    await expectSuccess(`${/nats .*/.exec(hint)![0]} --msgs 5`)
    expect(await readHint(nats, 'bench js pub asynk', 2)).toContain('did you mean')
  })

  test('--retention with a time', async () => {
    const hint = await readHint(nats, 'stream add WEEK --subjects week --retention 7d', 2)
    await expectSuccess(`nats stream add WEEK --subjects week --defaults ${/--.*/.exec(hint)![0]}`)
  })

  test('-p after --user', async () => {
    expect(await readHint(nats, 'rtt --user kim -p secret', 2)).toBe('did you mean --password?')
  })
})

describe('what a shell or a word processor has changed', () => {
  function createFolder(): string {
    const folder = temporaryFolder()
    for (const name of ['orders.csv', 'orders.json', 'app.json']) {
      writeFileSync(join(folder, name), '1')
    }
    mkdirSync(join(folder, 'orders'))
    mkdirSync(join(folder, 'payments'))
    return folder
  }

  test.each([
    ['stream add JOBS --subjects jobs.> --defaults', "in quotes: 'jobs.>'"],
    ['consumer add ORDERS C --pull --defaults --filter orders.> out', "in quotes: 'orders.>'"],
    ['sub orders.> --count 1', "in quotes: 'orders.>'"],
    ['stream subjects ORDERS orders.> --names', "in quotes: 'orders.>'"],
    ['stream purge ORDERS --subject orders.> --keep 1', "in quotes: 'orders.>'"],
    ['kv watch CONFIG app.> --history', "in quotes: 'app.>'"],
    ['pub orders.> out hello', 'write it like "orders.NAME"'],
    ['sub > --all', 'a file named "--all": put > in quotes'],
    ['stream add JOBS --subjects orders.* --defaults', 'file names'],
    ['stream add APP --subjects app.* --defaults', 'file names'],
    ['sub orders.* --wait 1ms', 'file names'],
    ['sub * --wait 1ms', 'file names'],
    ['kv ls CONFIG orders.*', 'file names'],
    ['sub “orders.*” --wait 1ms', "instead: 'orders.*'"],
    ['stream info ‘ORDERS’', 'typographic quotes'],
    ['kv get CONFIG “app.json”', 'typographic quotes'],
    ['stream edit ORDERS --max-age “1h”', 'typographic quotes'],
    ['stream ls --timeout “1s”', 'typographic quotes'],
    ['pub greeting “hello world”', 'typographic quotes'],
    ['pub greeting hello –count 2', 'typographic dash: --count'],
    ['stream ls —json', 'typographic dash: --json'],
    ['sub greeting --wait 1ms –-raw', 'typographic dash: --raw'],
    ['–s localhost rtt', 'typographic dash'],
    ['stream ls -–json', 'typographic dash'],
    ['pub greeting —help', 'typographic dash: --help'],
  ])('is named: %s', async (line, advice) => {
    const {stderr} = await nats.shell(`nats ${line}`, {cwd: createFolder()})
    expect(stderr).toContain(advice)
    expect(stderr).not.toContain('"orders"\n')
  })

  test.each([
    "pub greeting '“Hello” – she said.'",
    'pub greeting —',
    "pub greeting -H 'Title:“A”' orders.json",
    'pub orders.json < orders.json',
    'kv put CONFIG app.json < app.json',
    'kv get CONFIG app.json',
    'sub orders payments --wait 1ms',
    "stream subjects ORDERS 'orders.>'",
    "stream edit ORDERS --description '“All” orders.' --force",
  ])('is not suspected: %s', async (line) => {
    expect(await expectSuccess(`nats ${line}`, createFolder())).not.toMatch(/WARNING|hint/)
  })

  test('is not shown if it may be a secret', async () => {
    const {stderr} = await nats('stream ls --password “open sesame”')
    expect(stderr).toContain('typographic quotes')
    expect(stderr).not.toMatch(/open|sesame/)
  })
})
