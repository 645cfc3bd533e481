import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {testOnLinux} from '#support/linux.ts'
import {quote} from '#support/run/terminal.ts'
import {startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'
import {needProgram} from '#support/tools/needs.ts'

const {nats} = await startServer({jetstream: true})

const env = {NATS_SERVER_BIN: installedServer('newest')}
const CTRL_C = '\u0003'
const WAITING = 'sub news --expect 1 --wait 1h'

/** Runs a script in a terminal, and presses Ctrl+C when it has subscribed. */
async function interrupt(script: string, shell = 'bash') {
  const running = nats.shellInTerminal(`exec ${shell} -c ${quote(script)}`, {
    env,
    cwd: temporaryFolder(),
  })
  await running.waitFor('stdout', /Subscribing/)
  running.write(CTRL_C)
  return running.done
}

describe('Ctrl+C stops a script', () => {
  test.each([
    `nats ${WAITING}`,
    `nats ${WAITING} </dev/null >/dev/null`,
    `true | nats ${WAITING}`,
    `echo ${WAITING} | nats shell`,
    `nats server exec -- nats ${WAITING}`,
    `printf '#!/bin/sh\\nexec nats ${WAITING}' >nats-await; chmod +x nats-await; PATH=$PWD:$PATH nats await`,
  ])('after the error of %s', async (line) => {
    const {stdout, code} = await interrupt(`${line}; echo went on`)
    expect(stdout).toContain('interrupted: expected 1 message')
    expect(stdout).not.toContain('went on')
    expect(code).toBe(130)
  })

  test.each([
    'nats job',
    'nats consumer next JOBS WORKER --command nats-job',
    'nats stream get JOBS 1 --translate nats-job',
  ])('if the program of %s dies from it', async (line) => {
    await nats('stream add JOBS --subjects jobs --defaults')
    await nats('consumer add JOBS WORKER --pull --defaults')
    await nats('pub jobs job --count 5 --jetstream')
    const job = `printf '#!/bin/sh\\necho Subscribing >&2; exec sleep 60' >nats-job; chmod +x nats-job`
    // Whether its exit or our signal comes first is a matter of chance.
    for (let i = 0; i < 5; i++) {
      const {stdout} = await interrupt(`${job}; PATH=$PWD:$PATH ${line}; echo went on`)
      expect(stdout).not.toContain('went on')
    }
  })

  test.each(['sh', 'zsh'])('of %s', async (shell) => {
    needProgram(shell)
    expect((await interrupt(`nats ${WAITING}; echo went on`, shell)).stdout).not.toContain(
      'went on',
    )
  })

  test.each(['NATS_COMPAT=go nats sub news', "trap 'exit 130' INT; nats sub news"])(
    'with %s',
    async (line) => {
      expect((await interrupt(`${line}; echo went on`)).code).toBe(130)
    },
  )
})

test('a script that handles Ctrl+C sees the exit code 130', async () => {
  const {stdout} = await interrupt(`trap : INT; nats ${WAITING}; echo code $?`)
  expect(stdout).toContain('code 130')
})

test('a command that runs until it is interrupted still exits with 0', async () => {
  expect((await interrupt('nats sub news; echo code $?')).stdout).toContain('code 0')
})

test('a program that uses pipes gets the exit code, and no signal', async () => {
  const running = nats.start(WAITING, {alone: true})
  await running.waitFor('stderr', /Subscribing/)
  running.kill('SIGINT')
  expect(await running.done).toMatchObject({code: 130, signal: null})
})

test('the exit code 130 of another program does not become a signal', async () => {
  const script = `child_process.spawnSync("nats", ["server", "exec", "--", "sh", "-c", "exit 130"], {stdio: "inherit"}).status + " exited"`
  expect((await nats.shellInTerminal(`node -p '${script}'`, {env}).done).stdout).toContain(
    '130 exited',
  )
})

test('SIGINT at a prompt restores the terminal, and reaches no other process', async () => {
  const {stdout} = await nats.shellInTerminal(
    `stty echo
    (until stty -a </dev/tty | grep -q -e -icanon; do sleep 0.01; done; kill -INT $(cat pid)) &
    sh -c 'echo $$ >pid; exec nats stream add ORDERS'; echo code $?; stty -a`,
    {cwd: temporaryFolder()},
  ).done
  const mode = stdout.split('code 130')[1]?.split(/[\s;]+/)
  expect(mode).toEqual(expect.arrayContaining(['echo', 'icanon']))
})

testOnLinux('/proc', 'the next command can read the same pipe', async () => {
  const script = `trap : INT; mkfifo input; exec 3<>input
    grep flags /proc/self/fdinfo/3; echo one >&3
    nats pub news --send-on newline <&3
    grep flags /proc/self/fdinfo/3`
  const running = nats.shellInTerminal(script, {cwd: temporaryFolder()})
  await running.waitFor('stdout', /Published/)
  running.write(CTRL_C)
  const [before, after] = (await running.done).stdout.match(/flags:.*/g)!
  expect(after).toBe(before)
})

test.each([
  ['dies from it', 'echo busy >&2; exec sleep 60'],
  ['then exits with 1', 'trap "exit 1" INT; echo busy >&2; while :; do sleep 0.1; done'],
])('Ctrl+C is no failure of a --translate program that %s', async (_, program) => {
  const translate = quote(`sh -c ${quote(program)}`)
  const running = nats.startShell(`exec nats sub texts --translate ${translate}`)
  await running.waitFor('stderr', /Subscribing/)
  await nats('pub texts hello')
  await running.waitFor('stderr', /busy/)
  running.kill('SIGINT')

  expect(await running.done).toMatchObject({
    code: 0,
    stdout: '',
    stderr: expect.stringContaining('The last 1 message was not translated'),
  })
})
