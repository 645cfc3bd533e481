// test/scripts/first-run also runs this file with the variables and programs of a NATS user.

import {execFileSync} from 'node:child_process'
import {expect, inject, test} from 'vitest'
import {cacheFolder} from '#topics/server-run/find.ts'
import {nats} from './run/cli.ts'
import {packRelease, serveRelease, writeFakeServer} from './servers/releases.ts'
import {findProgram} from './tools/programs.ts'

test("tests do not get the user's variables", () => {
  const harmful = /^(NATS_(?!PROGRAM)|XDG_|NODE_OPTIONS|EDITOR)|_PROXY$/i
  expect(Object.keys(process.env).filter((name) => harmful.test(name))).toEqual([])
})

test("tests do not find the user's programs", () => {
  expect(findProgram('nats', 'nats-server', 'nsc', 'op')).toBeUndefined()
})

test('a shell reads no startup file, and finds this Node and npm', () => {
  const stdout = execFileSync('bash', ['-c', 'node --version; npm --version'], {encoding: 'utf8'})
  expect(stdout.split('\n')).toEqual([process.version, expect.stringMatching(/^\d+\./), ''])
})

test("neither a test nor a command installs a server in the user's cache", async () => {
  expect(cacheFolder()).toContain(inject('folder'))

  const {url} = await serveRelease(await packRelease(writeFakeServer('1.2.3')))
  const {path} = await nats.json('server install', {env: {NATS_SERVER_RELEASES: url}})
  expect(path).toContain(inject('folder'))
})
