import {readFileSync} from 'node:fs'
import {expect} from 'vitest'
import {temporaryFolder} from '../../support/lifetime.ts'
import {testOnLinux} from '../../support/linux.ts'
import {connectTo, until} from '../../support/servers/client.ts'
import {startServer} from '../../support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
await nats('kv add K')
await nats('kv put K large', {stdin: 'x'.repeat(500_000)})
const {nc} = await connectTo(url)
nc.subscribe('echo', {callback: (_, message) => void message.respond('x'.repeat(1000))})

/** Whether a process has a handler for SIGINT, which is the second bit of the mask. */
const handlesSignals = (pid: number) =>
  /^SigCgt:.*[2367abef]$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))

for (const line of [
  'kv get K large --raw',
  'stream get KV_K 1 --json',
  'request echo x --count 1000000',
]) {
  testOnLinux('/proc', `a signal ends ${line} while nobody reads its output`, async () => {
    const script = `mkfifo pipe; exec 3<> pipe; nats ${line} >&3 2>&3 & head -c 1 <&3 > /dev/null; echo $!; wait $!`
    const shell = nats.startShell(script, {cwd: temporaryFolder()})
    await shell.waitFor('stdout', /\n/)
    const pid = Number(shell.stdout())
    await until(() => !handlesSignals(pid))
    process.kill(pid, 'SIGTERM')
    expect((await shell.done).code).toBe(143)
  })
}

testOnLinux('/proc', 'a reader that stalls for a while gets all output', async () => {
  const {stdout} = await nats.shell('nats kv get K large --raw | (sleep 1; wc -c | xargs)')
  expect(stdout).toBe('500000\n')
})
