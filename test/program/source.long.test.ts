// bin/dev.js, in a copy of the project that has no build.
import {cpSync, symlinkSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {copyProject} from '#support/fixtures/project.ts'
import {ROOT} from '#support/program/build.ts'
import {startServer} from '#support/servers/server.ts'

const {nats} = await startServer({jetstream: true})
const root = copyProject({isWhole: true})
const bin = join(root, 'bin', 'dev.js')
cpSync(join(ROOT, 'oclif.manifest.json'), join(root, 'oclif.manifest.json'))
symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'))
writeFileSync(
  join(root, 'src', 'commands', 'crash.ts'),
  `import {NatsCommand} from '#core/command.ts'
  export default class Crash extends NatsCommand {
    readonly impact: 'reads' = 'reads'
    static override summary = 'Fail with a bug'
    async run(): Promise<void> {
      await this.parse(Crash)
      throw new TypeError('a bug')
    }
  }`,
)

test.each([
  ['str add ORDERS --subjects orders --defaults', 'Stream ORDERS was created'],
  ['stream -a ls', 'ORDERS'],
  ['kv get --help', 'nats kv get BUCKET KEY'],
  ['crash -h', 'Fail with a bug'],
  ['help connecting', 'Reconnects'],
  ['__complete fish cra', 'crash'],
  ['bench pubsub a --msgs 10 --clients 2 --json', '"nats-bench/1"'],
])('runs %s', async (line, expected) => {
  // Without a build, the help compiles every command.
  const {stdout, code} = await nats(line, {bin, timeout: 280_000})
  expect({stdout, code}).toEqual({stdout: expect.stringContaining(expected), code: 0})
})

test('a stack trace names the line of the source', async () => {
  await nats.fails('crash --trace', 1, 'src/commands/crash.ts:7', {bin})
})
