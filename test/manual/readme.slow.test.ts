import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {findMissingLines, readExamples} from '#support/pages/shown-output.ts'
import {likeExpected, readSteps} from '#support/pages/transcript.ts'
import {ROOT} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

const README = readFileSync(join(ROOT, 'README.md'), 'utf8')
const EXAMPLES = readExamples(README)
const SETUP = EXAMPLES.slice(0, 3).flatMap(({commands}) => commands)
const [START, SUBSCRIBE, PUBLISH, STORE, SAVE_CONTEXT] = EXAMPLES.slice(3)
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
  const cwd = temporaryFolder()
  const typed = [
    'set -e',
    'touch status',
    `{ ${SUBSCRIBE!.commands[0]} } 2>status`,
    'until grep -q Subscribing status; do sleep 0.05; done',
    ...PUBLISH!.commands,
    'wait $!',
    ...STORE!.commands,
  ]
  writeFileSync(join(cwd, 'typed'), typed.join('\n'))
  const lines = [`${START!.commands[0]} typed`, ...SAVE_CONTEXT!.commands, 'nats context explain']

  const env = {NATS_SERVER_BIN: installedServer('newest')}
  const {stdout, stderr, code} = await nats.shell(lines.join(' && '), {cwd, home: cwd, env})
  expect(code, stderr).toBe(0)
  expect(findMissingLines([...PUBLISH!.shown, ...STORE!.shown], stdout + stderr)).toEqual([])
  expect(stdout).toMatch(/nats\.example\.net.*context/)
})

test('the session in the README shows the real output', async () => {
  const {nats} = await startServer({jetstream: true})
  const cwd = temporaryFolder()
  const env = {
    NATS_SERVER_BIN: installedServer('newest'),
  }
  writeFileSync(
    join(cwd, 'package.json'),
    JSON.stringify({scripts: {test: 'nats kv get RATES CHF'}}),
  )
  expect(await nats.shell(PREPARATION, {cwd, env})).toMatchObject({code: 0})

  // The third session needs a slow worker; work-queues.slow.test.ts has one.
  const [first, second] = README.matchAll(/```console\n(.*?)\n```/gs)
  const session = `${first![1]}\n${second![1]}`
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
