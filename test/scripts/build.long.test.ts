import {execFile} from 'node:child_process'
import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import {basename, dirname, join} from 'node:path'
import {promisify} from 'node:util'
import {describe, expect, test} from 'vitest'
import {copyProject} from '#support/fixtures/project.ts'
import {ROOT} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {pack} from '../../scripts/lib/npm.mjs'

const execute = promisify(execFile)

const ORDINARY_COMMAND = `
import {NatsCommand} from '../lib/core/command.ts'
import {examples, Flags} from '../lib/core/flags/flags.ts'

export default class Ordinary extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Use oclif'
  static override examples = examples('')
  static override flags = {
    fail: Flags.boolean({summary: 'Fail'}),
  }

  async run() {
    const {flags} = await this.parse(Ordinary)
    if (flags.fail) this.error('it failed', {exit: 7, suggestions: ['try again']})
  }
}`

/** A copy of the project that can be changed and rebuilt. */
function project() {
  const root = copyProject()
  const current = basename(dirname(realpathSync(join(ROOT, 'dist', 'commands'))))
  for (const name of ['dist/main.cjs', 'dist/commands', `dist/${current}`]) {
    cpSync(join(ROOT, name), join(root, name), {recursive: true, verbatimSymlinks: true})
  }

  symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'))
  const dist = join(root, 'dist')
  const bin = join(root, 'bin', 'nats.js')
  let changes = 0

  return {
    root,
    dist,
    bin,
    build: () => execute(process.execPath, [join(root, 'scripts', 'build', 'build.mjs')]),
    /** Changes a module that all commands use. */
    change() {
      const file = join(root, 'src/lib/core/base/units.ts')
      writeFileSync(
        file,
        `${readFileSync(file, 'utf8')}\nif (process.env.NEVER) console.log(${++changes})\n`,
      )
    },
    builds: () => readdirSync(dist).filter((name) => /^[0-9a-f]{16}$/.test(name)),
  }
}

// Each test builds several times, which takes minutes on a busy machine.
describe('a build', {timeout: 900_000}, () => {
  test('replaces the previous one while commands start and run', async () => {
    const {build, change, builds, dist, bin, root} = project()
    const [first] = builds()
    const {ino} = statSync(dist)
    const server = await startServer()
    const running = server.nats.start('sub news --raw --count 1', {bin, timeout: 120_000})

    const waiting = server.nats.start('pub news --send-on newline', {
      bin,
      stdin: '\n',
      timeout: 120_000,
    })
    await waiting.waitFor('stderr', /Reading payload/)

    change()
    let building = true
    const built = build().finally(() => {
      building = false
    })

    while (building) {
      expect(await nats('context ls', {bin})).toMatchObject({code: 0, stderr: ''})
      await new Promise((resolve) => setTimeout(resolve, 500))
    }

    await built
    expect(statSync(dist).ino).toBe(ino)
    expect(builds()).toHaveLength(2)
    expect((await nats('context ls', {bin})).code).toBe(0)

    // Running commands can still load files of the previous build.
    waiting.write('hello\n')
    waiting.end()
    expect((await waiting.done).code).toBe(0)
    await (await connectTo(server.url)).publish({subject: 'news', data: 'hello'})
    expect(await running.done).toMatchObject({stdout: expect.stringContaining('\n'), code: 0})
    expect(existsSync(join(dist, first!, 'index.json'))).toBe(true)

    // Only the current build is published.
    const files = pack(['--dry-run', '--ignore-scripts'], root).files.map(({path}) => path)
    const packed = files.filter((path) => !path.startsWith('man/'))
    const current = builds().find((name) => name !== first)
    expect(
      [...new Set(packed.map((path) => path.split('/').slice(0, 2).join('/')))].sort(),
    ).toEqual(
      [
        'CHANGELOG.md',
        'bin/nats.js',
        'bin/package.json',
        'dist/THIRD-PARTY.txt',
        'dist/nats.cdx.json',
        `dist/${current}`,
        'dist/main.cjs',
        'package.json',
      ].sort(),
    )

    // Unchanged sources create the same build.
    await build()
    expect(builds()).toEqual([current])
  })

  test('supports this.error of oclif', async () => {
    const {build, root, bin} = project()
    writeFileSync(join(root, 'src/commands/ordinary.ts'), ORDINARY_COMMAND)
    await build()

    expect(await nats('ordinary', {bin})).toMatchObject({stderr: '', code: 0})
    expect(await nats('ordinary --fail --json', {bin})).toMatchObject({
      stdout: '',
      stderr: expect.stringMatching(/^nats: error: it failed\n.*try again\n$/),
      code: 7,
    })
  })

  test.each([
    ['Flags.file({exists: true})', 'os/files.ts'],
    ["import {ux} from '@oclif/core'", 'this.log'],
    ['const {configDir} = this.config', 'configFolder()'],
    ['Flags.url()', 'Flags.custom'],
    ["this.logToStderr('text')", 'this.notice'],
    ['this.config.configDir', 'configFolder()'],
  ])('names the alternative to %s', async (code, alternative) => {
    const {build, root} = project()
    writeFileSync(join(root, 'src/commands/ordinary.ts'), code)
    await expect(build()).rejects.toThrow(alternative)
  })

  test('that fails keeps the previous one', async () => {
    const {build, builds, root, bin} = project()
    writeFileSync(join(root, 'src/lib/core/base/units.ts'), 'this is no TypeScript')
    await expect(build()).rejects.toThrow('units.ts')
    expect(builds()).toHaveLength(1)
    expect(readdirSync(root).filter((name) => name.startsWith('.dist'))).toEqual([])
    expect((await nats('context ls', {bin})).code).toBe(0)
  })
})
