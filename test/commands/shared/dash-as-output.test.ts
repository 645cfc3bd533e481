import {readdirSync} from 'node:fs'
import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {startServer} from '#support/servers/server.ts'

// `-` is never the name of a file or folder to write.

const {nats} = await startServer({jetstream: true})
const {home, options, run} = place()
await run('auth init ACME')
await nats.each(['stream add S --subjects s --defaults', 'object add O'])

const listDashes = () => readdirSync(home).filter((name) => name.startsWith('-'))

test.each<[line: string, stdout: RegExp]>([
  ['auth user credential - app APP', /^-----BEGIN NATS USER JWT-----\n.*\*\n$/s],
  ['auth user add new APP --defaults --credential -', /^-----BEGIN NATS USER JWT-----\n.*\*\n$/s],
  ['auth user edit app APP --tags a --credential -', /^-----BEGIN NATS USER JWT-----\n.*\*\n$/s],
  ['auth init OTHER --output -', /^server_name: .*\}\n$/s],
  ['auth nkey gen user --output -', /^SU\w+\n$/],
  ['auth operator backup ACME -', /^\{.*\}\n?$/s],
  ['stream add T --subjects t --defaults --output -', /^\{.*\}\n$/s],
  ['consumer add S C --pull --defaults --output -', /^\{.*\}\n$/s],
  ['stream report --dot -', /^digraph.*\}\n$/s],
  ['export --output -', /name: S/],
  ['bench pub a --msgs 1 --csv -', /^#RunID/],
])('%s writes to stdout', async (line, wanted) => {
  const {stdout, code} = await nats(line, options)
  expect(code).toBe(0)
  expect(stdout).toMatch(wanted)
  expect(listDashes()).toEqual([])
})

test.each([
  'auth user edit app APP --tags b --credential - --json',
  'auth operator backup ACME - --json',
  'stream add T --subjects t --defaults --output - --json',
  'audit gather --output -',
  'backup stream S -',
  'backup account - --force',
  'cheat --save -',
  'object sync - O --down',
  'server generate - --template development',
])('%s is refused', async (line) => {
  await nats.fails(line, 2, 'stdout', options)
  expect(listDashes()).toEqual([])
})
