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
const LEAVE_SCREEN = '\u001b[?1049l'
const WAITING = 'sub news --expect 1 --wait 1h'

/** Runs a script in a terminal, and presses Ctrl+C when its command is ready. */
async function interrupt(script: string, shell = 'bash', ready = /Subscribing/) {
  const running = nats.shellInTerminal(`exec ${shell} -c ${quote(script)}`, {
    env,
    cwd: temporaryFolder(),
  })
  await running.waitFor('stdout', ready)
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

describe('a command that runs until it is interrupted', () => {
  const RUNS_ON = 'echo went on'

  test.each([
    `nats sub news --count 100 --dump saved --trigger "echo Ready" && ${RUNS_ON}`,
    `for i in 1 2; do [ $i = 1 ] && nats sub news || ${RUNS_ON}; done`,
    `true | nats sub news >out; ${RUNS_ON}`,
    `(until grep -qs Subscribing out; do sleep 0.01; done; echo Ready) & true | nats sub news >out 2>&1; ${RUNS_ON}`,
    `nats reply ask yes; ${RUNS_ON}`,
    `NATS_COMPAT=go nats reply ask yes; ${RUNS_ON}`,
    `nats bench sub news --no-progress; ${RUNS_ON}`,
    `nats server run --port 0; ${RUNS_ON}`,
    `nats server exec -- nats sub news; ${RUNS_ON}`,
    `echo 'checks: [{name: up, kind: connection}]' >c.yaml; nats server check exporter --config c.yaml --port 0; ${RUNS_ON}`,
  ])('stops the script %s', async (script) => {
    const {stdout, code} = await interrupt(script, 'bash', /Subscribing|Listening|Starting|Ready/)
    expect({stdout, code}).toEqual({stdout: expect.not.stringContaining('went on'), code: 130})
  })

  test('finishes its backup first, and a script with a trap goes on', async () => {
    const trigger = `--trigger 'nats pub news hello'`
    const script = `trap : INT; nats sub news --backup saved ${trigger}; echo code $?; nats backup validate saved`
    const {stdout, code} = await interrupt(script, 'bash', /Published/)
    expect({stdout, code}).toEqual({stdout: expect.stringContaining('code 130'), code: 0})
  })

  test.each([
    ['+m', 'INT'],
    ['-m', 'INT'],
    ['+m', 'TERM'],
  ])('exits with 0 if a script with set %s stops it with kill -%s', async (control, signal) => {
    const script = `set ${control}; nats sub news 2>log &
      until grep -qs Subscribing log; do sleep 0.01; done; kill -${signal} $!; wait $!; echo code $?`
    const running = nats.shellInTerminal(`exec bash -c ${quote(script)}`, {cwd: temporaryFolder()})
    expect((await running.done).stdout).toContain('code 0')
  })

  test('exits with 0 after SIGTERM in the foreground', async () => {
    const script = `(until grep -qs Subscribing log; do sleep 0.01; done; kill $(cat pid)) &
      sh -c 'echo $$ >pid; exec nats sub news 2>log'; echo code $?`
    const {stdout} = await nats.shellInTerminal(script, {cwd: temporaryFolder()}).done
    expect(stdout).toContain('code 0')
  })

  test.each([
    ['browse', CTRL_C, 130],
    ['browse', 'q', 0],
    ['stream graph VIEWED', CTRL_C, 130],
    ['stream graph VIEWED', 'q', 0],
  ])('in the live view %s, the key %j gives the script %i', async (line, key, expected) => {
    await nats('stream add VIEWED --subjects viewed --defaults')
    const running = nats.shellInTerminal(`exec bash -c 'nats ${line}; ${RUNS_ON}'`)
    await running.waitFor('stdout', /q:? quit/)
    running.write(key)
    const {stdout, code} = await running.done
    expect(stdout).toContain(LEAVE_SCREEN)
    expect([code, stdout.includes('went on')]).toEqual([expected, expected === 0])
  })

  test.each(['sub news', 'stream graph VIEWED'])(
    'nats shell ends only the line %s',
    async (line) => {
      await nats('stream add VIEWED --subjects viewed --defaults')
      const running = nats.shellInTerminal(`exec bash -c 'nats shell; echo code $?'`)
      await running.waitFor('stdout', /> /)
      running.write(`${line}\r`)
      await running.waitFor('stdout', /Subscribing|q: quit/)
      running.write(CTRL_C)
      await running.waitFor('stdout', /(Subscribing|q: quit).*> /s)
      running.write('exit\r')
      expect((await running.done).stdout).toContain('code 0')
    },
  )

  test('server exec passes on the success of a program that handles Ctrl+C', async () => {
    const program = `trap "exit 0" INT; echo Subscribing; while :; do sleep 0.1; done`
    const {stdout} = await interrupt(`nats server exec -- sh -c '${program}'; echo code $?`)
    expect(stdout).toContain('code 0')
  })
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
