import {readdirSync, readFileSync, statSync, writeFileSync} from 'node:fs'
import {join, relative} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {BUILD, ROOT} from '#support/program/build.ts'
import {startProgram} from '#support/run/cli.ts'

/** Stands for the repository until it has a public address. */
const PLACEHOLDER = /OWNER_?\/nats/
const RELEASE_PAGE = join(ROOT, 'docs', 'contributing', 'install-from-release.md')

const hasPlaceholder = (path: string) => PLACEHOLDER.test(readFileSync(path, 'utf8'))

function listFiles(folder: string): string[] {
  const paths = readdirSync(folder, {recursive: true, encoding: 'utf8'}).map((name) =>
    join(folder, name),
  )
  return paths.filter((path) => statSync(path).isFile())
}

test('help, messages, man pages and other pages do not contain the placeholder for the address', () => {
  const pages = readdirSync(ROOT).filter((name) => /\.(md|yml|sh|json)$/.test(name))
  const folders = [BUILD, join(ROOT, 'docs'), join(ROOT, 'man')]
  const files = [...pages.map((name) => join(ROOT, name)), ...folders.flatMap(listFiles)]
  const found = files.filter((path) => path !== RELEASE_PAGE && hasPlaceholder(path))
  expect(found.map((path) => relative(ROOT, path))).toEqual([])
})

test('install.sh says what to set if it has no address', async () => {
  // This curl keeps the test off the network.
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'curl'), '#!/bin/sh\nexit 1\n', {mode: 0o755})
  const env = {PATH: `${folder}:${process.env.PATH}`}
  expect(await startProgram('sh', [join(ROOT, 'install.sh')], {env}).whole()).toMatchObject({
    code: 1,
    stdout: '',
    stderr: expect.stringMatching(/no address.*Set NATS_RELEASES.*npm run install:executable/s),
  })
})
