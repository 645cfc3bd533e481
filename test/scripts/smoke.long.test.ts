import {execFileSync} from 'node:child_process'
import {existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {beforeAll, beforeEach, describe, expect, inject, test, vi} from 'vitest'
import {isWindows} from '#core/os/platform.ts'
import {copyProject} from '#support/fixtures/project.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'
import {newestNode} from '../../scripts/build/newest-node.mjs'
import {npm} from '../../scripts/lib/npm.mjs'
import {packNpm} from '../../scripts/package/pack.mjs'

// Runs the main commands in environments that could break the whole program: the newest Node, the
// newest nats.js, older servers, and an installation from the packed tarball.

async function mainPath(url: string, installation: {node?: string; bin?: string}) {
  const options = {...installation, home: temporaryFolder()}

  const version = await nats('--version', options)
  expect(version).toMatchObject({
    code: 0,
    stderr: '',
    stdout: expect.stringMatching(/^v\d+\.\d+\.\d+(-\S+)?\n$/),
  })

  const saved = await nats(
    ['context', 'add', 'here', '--server', url, '--description', 'smoke', '--select'],
    options,
  )
  expect(saved.code).toBe(0)
  expect(saved.stdout).toContain('Connection: OK')
  const explained = await nats('context explain --connect --json', options)
  expect(explained.code).toBe(0)

  const subscriber = nats.start('sub smoke.> --count 2 --json', options)
  while ((await nats('request smoke.ready x --timeout 2s', options)).code === 7);
  const published = await nats("pub smoke.a 'n {{Count}}' -H K:v", options)
  expect(published).toMatchObject({code: 0, stdout: ''})
  const lines = (await subscriber.done).stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect(lines.map(({subject}) => subject)).toEqual(['smoke.ready', 'smoke.a'])
  expect(lines[1]).toMatchObject({headers: {K: ['v']}, data: 'n 1', encoding: 'utf8', size: 3})

  const responder = nats.start('reply echo --echo --count 1', options)
  await responder.waitFor('stderr', /Listening/)
  const answer = await nats('request echo hello --raw', options)
  expect(answer).toMatchObject({code: 0, stdout: 'hello\n'})
  expect((await responder.done).code).toBe(0)

  expect((await nats('request nobody x', options)).code).toBe(7)
  expect((await nats('rtt', options)).code).toBe(0)
}

describe('on the newest Node', () => {
  let server: TestServer
  beforeAll(async () => {
    server = await startServer()
  })

  beforeEach(() => {
    for (const [name, value] of Object.entries(inject('downloads'))) vi.stubEnv(name, value)
  })

  test('the main path', () => mainPath(server.url, {node: newestNode()}))

  test('built with the newest nats.js', () => {
    const folder = withNewestNatsJs()
    execFileSync(process.execPath, ['scripts/build/build.mjs'], {cwd: folder})
    return mainPath(server.url, {node: newestNode(), bin: join(folder, 'bin', 'nats.js')})
  })
})

/** A copy of the project with the newest nats.js. */
function withNewestNatsJs(): string {
  const folder = copyProject({isWhole: true})
  const newest = join(folder, 'newest')
  const packages = ['nats-core', 'transport-node'].map((name) => `@nats-io/${name}@latest`)
  npm([
    'install',
    '--prefix',
    newest,
    '--no-save',
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
    ...packages,
  ])

  const sources = [
    join(newest, 'node_modules', '@nats-io'),
    join(ROOT, 'node_modules', '@nats-io'),
    join(ROOT, 'node_modules'),
  ]

  for (const source of sources) {
    const target = join(folder, 'node_modules', source.endsWith('@nats-io') ? '@nats-io' : '')
    mkdirSync(target, {recursive: true})
    for (const name of readdirSync(source)) {
      if (!existsSync(join(target, name))) {
        symlinkSync(join(source, name), join(target, name), 'junction')
      }
    }
  }

  return folder
}

describe.each(['2.9', '2.10', 'newest'] as const)('with a server of version %s', (version) => {
  test('the main path', async () => mainPath((await startServer({version})).url, {}))
})

describe('installed from the packed tarball', () => {
  test('without any other package, and without scripts', async () => {
    const prefix = temporaryFolder()
    const packed = packNpm(prefix)
    const files = packed.files.map(({path}) => path)
    expect(files).toEqual(
      expect.arrayContaining([
        'LICENSE',
        'README.md',
        'bin/nats.js',
        'dist/main.cjs',
        'dist/THIRD-PARTY.txt',
        'dist/nats.cdx.json',
      ]),
    )
    expect(files.filter((path) => /^(src|test|scripts|node_modules)\//.test(path))).toEqual([])

    const plain = ['--omit=dev', '--offline', '--no-audit', '--no-fund']
    npm(['install', '--global', '--prefix', prefix, ...plain, join(prefix, packed.filename)])
    const modules = join(prefix, isWindows ? '' : 'lib', 'node_modules')
    expect(readdirSync(modules)).toEqual([dirname(packed.name)])

    const published = JSON.parse(readFileSync(join(modules, packed.name, 'package.json'), 'utf8'))
    expect(published).not.toHaveProperty('scripts')
    expect(published.man).toContain('man/nats-stream-add.1')
    if (!isWindows) {
      expect(existsSync(join(prefix, 'share', 'man', 'man1', 'nats-stream-add.1'))).toBe(true)
    }

    await mainPath((await startServer()).url, {bin: join(modules, packed.name, 'bin', 'nats.js')})
  })
})
