import {existsSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'

test('a script has a controlling terminal of the given size, and its exit code', async () => {
  const script = 'test -t 0 && test -t 1 && test -t 2 && stty size </dev/tty; exit 3'
  const result = await nats.shellInTerminal(script, {cols: 50, rows: 7}).done
  expect(result).toMatchObject({stdout: '7 50\r\n', stderr: '', code: 3})
})

test('long input and output are complete, and the end of the input arrives', async () => {
  const terminal = nats.shellInTerminal('echo ready; exec cat')
  await terminal.waitFor('stdout', /ready/)
  const line = 'x'.repeat(100)
  terminal.write(`${line}\n`.repeat(1000))
  expect((await terminal.whole()).stdout).toBe(`ready\r\n${`${line}\r\n`.repeat(1000)}`)
})

test('output just before the end is not lost', async () => {
  const {raw} = await nats.shellInTerminal('exec head -c 200000 /dev/zero').done
  expect(raw.length).toBe(200_000)
})

test('Ctrl+C interrupts', async () => {
  const terminal = nats.shellInTerminal('echo ready; exec cat')
  await terminal.waitFor('stdout', /ready/)
  terminal.write('\u0003')
  expect((await terminal.done).code).toBe(130)
})

test('a terminal that is killed hangs up', async () => {
  const cwd = temporaryFolder()
  const script = 'trap "touch ended; exit" HUP; echo ready; while sleep 0.01; do :; done'
  const terminal = nats.shellInTerminal(script, {cwd})
  await terminal.waitFor('stdout', /ready/)
  terminal.kill('SIGKILL')
  await expect.poll(() => existsSync(join(cwd, 'ended'))).toBe(true)
})
