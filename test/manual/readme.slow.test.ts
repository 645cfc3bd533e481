import {readFileSync, writeFileSync} from 'node:fs'
import {delimiter, dirname, join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {readCodeBlocks} from '#support/pages/code-blocks.ts'
import {likeExpected, readSteps} from '#support/pages/transcript.ts'
import {ROOT} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

const README = readFileSync(join(ROOT, 'README.md'), 'utf8')
const [SETUP = [], [START] = [], FIRST_USE = []] = readCodeBlocks(README)
const SHOP = join(ROOT, 'scripts', 'demo', 'shop')

/** Runs the demo until an order has failed, on one server. Then somebody edits the files. */
const PREPARATION = `set -e
  cp '${SHOP}/order.proto' .
  mkdir nats
  grep -v replicas '${SHOP}/nats/shop.yaml' > shop.yaml
  nats apply -f shop.yaml --yes
  nats dead-letters setup
  nats pub orders.new -J --send-on newline --encode protobuf --schema order.proto < '${SHOP}/orders.jsonl'
  SHOP_SERVERS=$NATS_URL node '${SHOP}/billing.mjs'
  nats server check stream --stream DEAD_LETTERS --msgs-critical 0 --wait 1m
  sed 's/30d/90d/; s/EUR:/CHF: "1.06", EUR:/' shop.yaml > nats/shop.yaml`

test('the README shows how to try, install and test the program', () => {
  const {scripts} = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  const names = SETUP.map((line) => /^npm ci && npm (?:run )?(\S+)/.exec(line)?.[1])
  expect(names).toEqual(['demo', 'install:executable', 'test'])
  expect(Object.keys(scripts)).toEqual(expect.arrayContaining(names))
})

test('the first commands in the README work', async () => {
  const [subscribe = '', ...others] = FIRST_USE
  const cwd = temporaryFolder()
  // On a busy machine, the subscriber needs more than the second that the README waits.
  const typed = [
    'set -e',
    subscribe.replace(/&$/, '2> log &'),
    'until grep -qs Subscribing log; do sleep 0.1; done',
    ...others,
    'wait',
  ]
  writeFileSync(join(cwd, 'typed'), typed.join('\n'))

  const env = {NATS_SERVER_BIN: installedServer('newest')}
  const {stdout, stderr, code} = await nats.shell(`${START} typed`, {cwd, env})
  expect(code, stderr).toBe(0)
  expect(stdout.split('\n')).toEqual(expect.arrayContaining(['Hello', 'Order 1', 'dark']))
})

test('the session in the README shows the real output', async () => {
  const {nats} = await startServer({jetstream: true})
  const cwd = temporaryFolder()
  const env = {
    NATS_SERVER_BIN: installedServer('newest'),
    PATH: [dirname(process.execPath), process.env.PATH].join(delimiter),
  }
  writeFileSync(
    join(cwd, 'package.json'),
    JSON.stringify({scripts: {test: 'nats kv get RATES CHF'}}),
  )
  expect(await nats.shell(PREPARATION, {cwd, env})).toMatchObject({code: 0})

  const [, session = ''] = /```console\n(.*?)\n```/s.exec(README)!
  const lines = session.replace(/\d{4}-\d\d-\d\d [\d:]{8}/g, '<time>').split('\n')
  const steps = readSteps(lines.map((line) => `    ${line}`)).filter(
    (part) => typeof part !== 'string',
  )
  expect(steps.length).toBeGreaterThan(3)

  for (const {command, output} of steps) {
    const {stdout, stderr, code} = await nats.shell(command, {cwd, env})
    expect(likeExpected(output, stdout.split('\n')), command).toEqual(output)
    expect(code, stderr).toBe(command.startsWith('nats diff') ? 10 : 0)
  }
})
