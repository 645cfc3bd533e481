import {spawnSync} from 'node:child_process'
import * as fs from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {isRoot, testWithDevice} from '#support/linux.ts'
import {startServer} from '#support/servers/server.ts'

const {nats} = await startServer({jetstream: true})
await nats.each(['object add O', 'kv add K', 'kv put K content 1'])
await nats('object put O --name f', {stdin: 'content'})
const canMount =
  fs.existsSync('/proc/self/ns/mnt') && spawnSync('unshare', ['-rm', 'true']).status === 0

describe.each([
  'object get O f --force --output out',
  'object get O f --force --continue --output out',
  'kv export K --output out',
  'stream add content --subjects a --defaults --output out',
  'bench pub content --msgs 1 --html out',
])('%s', (line) => {
  function prepare(text: string) {
    const cwd = temporaryFolder()
    const file = join(cwd, 'out')
    fs.writeFileSync(file, text)
    const run = async (wrapper = '') => {
      const {code, stderr} = await nats.shell(`${wrapper} nats ${line}`, {cwd})
      expect(code, stderr).toBe(0)
    }
    return {cwd, file, run}
  }

  test('fills an empty file that its caller holds open', async () => {
    const {cwd, file, run} = prepare('')
    const fd = fs.openSync(file, 'r')
    await run()
    expect(fs.readFileSync(fd, 'utf8')).toContain('content')
    expect(fs.readdirSync(cwd)).toEqual(['out'])
    fs.closeSync(fd)
  })

  test.each(['', 'old'])(
    'keeps mode, owner and the other links of a file with "%s"',
    async (text) => {
      const {cwd, file, run} = prepare(text)
      fs.linkSync(file, join(cwd, 'snapshot'))
      fs.chmodSync(file, 0o640)
      if (isRoot) fs.chownSync(file, 1234, 2345)
      const {mode, uid, gid} = fs.statSync(file)
      await run()
      expect(fs.statSync(file)).toMatchObject({mode, uid, gid})
      expect(fs.readFileSync(file, 'utf8')).toContain('content')
      expect(fs.readFileSync(join(cwd, 'snapshot'), 'utf8')).toBe(text)
    },
  )

  test('writes a file in a read-only folder', async () => {
    const {cwd, file, run} = prepare('old '.repeat(100_000))
    fs.chmodSync(cwd, 0o555)
    atEnd(() => fs.chmodSync(cwd, 0o755))
    await run()
    expect(fs.readFileSync(file, 'utf8')).toContain('content')
    expect(fs.readFileSync(file, 'utf8')).not.toContain('old old')
  })

  test.runIf(canMount)('writes a mount point', async () => {
    const {cwd, run} = prepare('hidden')
    fs.writeFileSync(join(cwd, 'mounted'), 'old')
    await run(`unshare -rm sh -c 'mount --bind mounted out && exec "$@"' -`)
    expect(fs.readFileSync(join(cwd, 'mounted'), 'utf8')).toContain('content')
    expect(fs.readdirSync(cwd).sort()).toEqual(['mounted', 'out'])
  })
})

test.runIf(canMount)('a copy that fails names the file with the content', async () => {
  const cwd = temporaryFolder()
  await nats('object put O --name large', {stdin: 'x'.repeat(100_000)})
  const mount =
    'mount -t tmpfs -o size=8k none small && : > small/out && mount --bind small/out out'
  const get = 'nats object get O large --force --output out'
  const script = `mkdir small; : > out; unshare -rm sh -c '${mount} && ${get}'`
  const {code, stderr} = await nats.shell(script, {cwd})
  const [, kept] = /the complete content is in (.*)/.exec(stderr) ?? []
  expect(fs.statSync(kept!).size).toBe(100_000)
  expect(code).toBe(1)
})

describe.runIf(canMount)('on a volume with room for one copy', () => {
  const size = 600_000
  const onVolume = async (script: string) => {
    await nats('object put O --name tight --force', {stdin: 'x'.repeat(size)})
    const mount = 'mount -t tmpfs -o size=800k none small && cd small'
    const line = `mkdir small; unshare -rm sh -c '${mount} && ${script} && ls -A && wc -c < out | xargs'`
    const {stdout, stderr} = await nats.shell(line, {cwd: temporaryFolder()})
    expect(stdout.split('\n').slice(-3), stderr).toEqual(['out', String(size), ''])
    expect(stdout).not.toMatch(/^\S*(part|nats-)/m)
    return stderr
  }

  test('an empty file gets its download', async () => {
    await onVolume(': > out && nats object get O tight --force --output out')
  })

  test('--continue takes the part of a download in another container', async () => {
    const nuid = '$(nats object info O tight --json | jq -r .nuid)'
    const part = `nats object cat O tight | head -c 500000 > out.${nuid}.elsewhere-1.part`
    const stderr = await onVolume(`${part}; nats object get O tight --continue --output out`)
    expect(stderr).toContain('Resuming after')
  })
})

testWithDevice('a download to a redirected /dev/stdout has no status line in it', async () => {
  const script = 'nats object get O f --force --output /dev/stdout > out; cat out'
  expect((await nats.shell(script, {cwd: temporaryFolder()})).stdout).toMatch(/^content/)
})

test('--continue accepts a long name', async () => {
  const line = `object get O f --continue --output ${'x'.repeat(225)}`
  expect((await nats(line, {cwd: temporaryFolder()})).code).toBe(0)
})
