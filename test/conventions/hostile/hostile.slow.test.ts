import {expect, test} from 'vitest'
import {type Command, commands} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {installedServer} from '#support/servers/versions.ts'
import {type Case, COMMANDS} from './cases.ts'
import {evilHome} from './home.ts'
import {startServers} from './servers.ts'
import {CONSUMER, EVIL, KEY, SLY, STREAM} from './text.ts'

// Text from other users and servers must not control the terminal. Here it appears in every
// possible place.

/**
 * These characters must not reach the terminal, except in our own escape sequences, which are
 * removed first.
 */
const OBEYED = /[\0-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/

const {url, hostileUrl} = await startServers()

/** Runs a command in a terminal, answers its prompts and returns everything it printed. */
async function shown(args: string[], {keys = [], env = {}, timeout}: Case): Promise<string> {
  const home = evilHome(url)
  const options = {
    env: {
      NATS_URL: url,
      NO_COLOR: '1',
      NATS_SERVER_BIN: installedServer('newest'),
      ...env,
    },
    home,
    cwd: home,
    cols: 200,
    timeout,
  }
  if (keys.length === 0) return (await nats.shownInTerminal(args, options)).stdout

  const running = nats.inTerminal(args, options)
  for (const [wanted, pressed] of keys) {
    await running.waitFor('stdout', wanted)
    running.write(pressed)
  }

  const {stdout, signal} = await running.done
  expect({stdout, signal}).toEqual({stdout, signal: null})
  return stdout
}

/** Our own output: line ends, and redrawn lines and screens. */
const OWN = /\r+\n|\r\u001b\[K|\u001b\[([HJK]|\d+;1H|\?(7|25|1049)[hl])/g
/** Escape sequences of inquirer's prompts. */
const QUESTION = /\u001b\[(\d*[A-GJK]|[\d;]*m|\?25[hl]|6n)|\u0007/g

test('COMMANDS has only commands that exist', () => {
  const ids = commands.map(({id}) => id)
  expect(Object.keys(COMMANDS).filter((id) => !ids.includes(id))).toEqual([])
})

test.each(Object.entries(COMMANDS))('%s cannot control the terminal', async (id, cases) => {
  for (const [args, more = {}] of cases) {
    const output = await shown(
      [...id.split(':'), ...args.map((arg) => (arg === 'LIAR' ? hostileUrl : arg))],
      more,
    )
    expect(output, args.join(' ')).toContain('pwned')
    expect(
      output.replace(OWN, '').replace(more.keys ? QUESTION : /$^/, ''),
      args.join(' '),
    ).not.toMatch(OBEYED)
    if (!args.includes('--json') && !args.includes('-j')) continue

    // Removes warnings and errors, which share the terminal. The rest must still be valid JSON with
    // the same content.
    const json = output
      .replace(/\S*nats: error:.*/s, '')
      .split('\r\n')
      // A progress bar is drawn and erased if the command is slow.
      .map((line) => line.split('\r\u001b[K').at(-1)!)
      .filter((line) => /^[[\]{} ]/.test(line))
    const values = json[0] === '{' || json[0] === '[' ? [json.join('\n')] : json
    for (const value of values) expect(JSON.stringify(JSON.parse(value))).toContain(SLY)
  }
})

/** Things on the server that are full of hostile text, by the name of an argument or flag. */
const EXISTING: Record<string, string> = {
  stream: STREAM,
  consumer: CONSUMER,
  bucket: 'EVIL',
  key: KEY,
}

/** Ends a command that waits without output for this long. Its output so far is checked. */
const ENDLESS_MS = 10_000

/**
 * Derives arguments from the declaration of a command: names that exist, hostile text in each
 * argument in turn, and one argument too many.
 */
function createDefaultCases({args, flags}: Command): string[][] {
  const chooseValue = (name: string, options?: string[]) => options?.[0] ?? EXISTING[name] ?? SLY
  const values = Object.entries(args).map(([name, {options}]) => chooseValue(name, options))
  const requiredCount = Object.values(args).filter(({required}) => required).length
  const requiredFlags = Object.values(flags)
    .filter(({required}) => required)
    .flatMap(({name, options}) => [`--${name}`, chooseValue(name, options)])

  const hostile = values.flatMap((_, i) =>
    [SLY, EVIL].map((text) => values.with(i, text).slice(0, Math.max(i + 1, requiredCount))),
  )
  return [values, ...hostile, [...values, SLY]].map((words) => [...words, ...requiredFlags])
}

for (const command of commands.filter(({id}) => !(id in COMMANDS))) {
  test(`${command.id} cannot control the terminal`, async () => {
    const outputs: string[] = []
    for (const args of createDefaultCases(command)) {
      const output = await shown([...command.id.split(':'), ...args], {timeout: ENDLESS_MS})
      expect(output.replace(OWN, ''), args.join(' ')).not.toMatch(OBEYED)
      outputs.push(output)
    }

    const advice = 'no hostile text was printed: add arguments that print it to COMMANDS'
    expect(outputs.join(''), advice).toContain('pwned')
  })
}
