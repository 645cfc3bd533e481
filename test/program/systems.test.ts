import {existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

// System-dependent behaviour: files, names, programs, the editor. Works without a shell, so that it
// runs on Windows.

const {nats, url} = await startServer({jetstream: true})
const node = JSON.stringify(process.execPath)

/** A script for Node, quoted for a command line. */
function script(text: string): string {
  const file = join(temporaryFolder(), 'script.cjs')
  writeFileSync(file, text)
  return JSON.stringify(file)
}

test('a context is saved in the home folder, and can be edited', async () => {
  const home = temporaryFolder()
  expect((await nats(['context', 'add', 'here', '--server', url, '--select'], {home})).code).toBe(0)
  const file = join(home, '.config', 'nats', 'context', 'here.json')
  expect(JSON.parse(readFileSync(file, 'utf8')).url).toBe(url)

  const edit =
    script(`const {readFileSync, writeFileSync} = require('fs'), [, , file] = process.argv
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^url:.*/m, 'url: nats://edited:1'))`)
  expect(await nats('context edit here', {home, env: {EDITOR: `${node} ${edit}`}})).toMatchObject({
    code: 0,
  })
  expect(JSON.parse(readFileSync(file, 'utf8')).url).toBe('nats://edited:1')
})

test('files are copied to a bucket and back with their names', async () => {
  const folder = temporaryFolder()
  mkdirSync(join(folder, 'from', 'below'), {recursive: true})
  writeFileSync(join(folder, 'from', 'below', 'a file'), 'text')
  expect((await nats('object add FILES')).code).toBe(0)
  expect(await nats(['object', 'sync', join(folder, 'from'), 'FILES'])).toMatchObject({
    code: 0,
    stderr: '',
  })
  expect(await nats.json('object ls FILES')).toMatchObject([{name: 'below/a file'}])

  // The second run replaces the file of the first.
  for (const flag of ['--no-progress', '--force']) {
    expect((await nats(['object', 'get', 'FILES', 'below/a file', flag], {cwd: folder})).code).toBe(
      0,
    )
  }

  expect(readFileSync(join(folder, 'a file'), 'utf8')).toBe('text')
  expect(readdirSync(folder).sort()).toEqual(['a file', 'from'])
})

describe('programs', () => {
  test('answer requests', async () => {
    const upper = script(
      "process.stdin.on('data', (data) => process.stdout.write(String(data).toUpperCase()))",
    )
    const responder = nats.start([
      'reply',
      'upper',
      '--count',
      '1',
      '--command',
      `${node} ${upper}`,
    ])
    await responder.waitFor('stderr', /Listening/)
    expect(await nats('request upper hello --raw')).toMatchObject({code: 0, stdout: 'HELLO\n'})
    expect((await responder.done).code).toBe(0)
  })

  test('run with a server of their own, which leaves nothing behind', async () => {
    const folder = temporaryFolder()
    const env = {
      NATS_SERVER_BIN: installedServer('newest'),
      TMPDIR: folder,
      TMP: folder,
      TEMP: folder,
    }

    const script = 'console.log(process.env.NATS_URL); process.exitCode = 3'
    const {stdout, code} = await nats(['server', 'exec', '--', process.execPath, '-e', script], {
      env,
    })
    expect(stdout).toMatch(/^nats:\/\/127\.0\.0\.1:\d+\n$/)
    expect(code).toBe(3)
    expect(existsSync(folder) && readdirSync(folder)).toEqual([])
  })
})
