import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'

const {nats} = await startServer({jetstream: true})

/**
 * Runs a script with job control in a terminal.
 *
 * @returns the flags of the terminal that `stty -a` printed at the end
 */
async function modeAfter(script: string): Promise<string[]> {
  const cwd = temporaryFolder()
  const {stdout} = await nats.shellInTerminal(
    `exec bash -m -c '${script}; echo END; stty -a < /dev/tty'`,
    {cwd},
  ).done
  expect(stdout).toContain('END')
  return stdout.split('END')[1]!.split(/[\s;]+/)
}

const SUBSCRIBED = 'until grep -q Subscribing log; do sleep 0.01; done'

test('a command that ends in the background does not change the terminal', async () => {
  const mode = await modeAfter(`stty -echo; nats sub greetings --count 1 2> log & ${SUBSCRIBED}
    stty echo; nats pub greetings hello; wait`)
  expect(mode).toContain('echo')
})

test('a command that ends before the pager that shows its output does not change the terminal', async () => {
  const mode = await modeAfter(`stty echo; nats sub greetings --count 1 2> log |
    { ${SUBSCRIBED}; stty -echo < /dev/tty; nats pub greetings hello < /dev/null > /dev/null 2>&1; cat; }`)
  expect(mode).toContain('-echo')
})

test('a prompt that is killed restores the terminal', async () => {
  const mode = await modeAfter(`stty echo
    (until stty -a < /dev/tty | grep -q -e -icanon; do sleep 0.01; done; kill $(cat pid)) &
    sh -c "echo \\$\\$ > pid; exec nats stream add ORDERS"`)
  expect(mode).toEqual(expect.arrayContaining(['echo', 'icanon']))
})

/**
 * Starts an interactive bash. Returns a function that types text, and waits for the expected
 * output.
 */
async function openBash() {
  const bash = nats.shellInTerminal("stty echo; PS1='ready> ' exec bash --norc --noprofile -i")
  await bash.waitFor('stdout', /ready> /)
  return async (text: string, expected: RegExp) => {
    const before = bash.stdout().length
    bash.write(text)
    await bash.waitFor('stdout', (output) => expected.test(output.slice(before)))
  }
}
const CTRL_Z = '\u001a'

test('nats shell continues after Ctrl+Z and fg, and ends when it is killed while stopped', async () => {
  const type = await openBash()
  await type('nats shell\r', /\d> /)
  await type(CTRL_Z, /Stopped.*ready> /s)
  await type('fg\r', /\d> /)
  await type('pub greetings hello\r', /Published.*\d> /s)
  await type(CTRL_Z, /Stopped.*ready> /s)
  await type(
    'kill %1; while kill -0 %1 2> /dev/null; do sleep 0.01; done; jobs\r',
    /Exit 143.*ready> /s,
  )
  await type('stty -a\r', /[^-]echo .*ready> /s)
})

test('a prompt continues after Ctrl+Z and fg', async () => {
  const type = await openBash()
  await type('nats stream add ORDERS\r', /Subjects/)
  await type(CTRL_Z, /Stopped.*ready> /s)
  await type('fg\r', /nats stream add/)
  await type('orders.new\r', /Storage/)
})
