import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats, startProgram} from '#support/run/cli.ts'
import {wrapInTerminal} from '#support/run/terminal.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {findProgram} from '#support/tools/programs.ts'

// Types command lines with Tab into real shells, and checks the arguments that the program
// receives.

const BIN = join(import.meta.dirname, '..', '..', '..', 'bin', 'nats.js')

/** Starts each shell without the user's configuration, and enables completion. */
const SHELLS: Record<string, {start: string; begin: string}> = {
  bash: {start: 'bash --norc --noprofile -i', begin: 'eval "$(nats completion bash)"'},
  zsh: {
    start: 'zsh -f -i',
    begin: 'autoload -Uz compinit && compinit -D -u && eval "$(nats completion zsh)"',
  },
  fish: {start: 'fish --no-config --private -i', begin: 'nats completion fish | source'},
}

/** A typed line, with `→` for Tab, and the arguments that the program receives. */
const LINES: [typed: string, called: string[]][] = [
  ['nats str→info ORD→', ['stream', 'info', 'ORDERS']],
  ['~/bin/nats stream info ORD→', ['stream', 'info', 'ORDERS']],
  ['nats --context=pr→s i eu→', ['--context=prod', 's', 'i', 'EU$HOME']],
  ['nats stream info it→', ['stream', 'info', "it's"]],
  ['nats stream info "it→', ['stream', 'info', "it's"]],
  ["nats stream info 'a→", ['stream', 'info', 'a"b;c!d']],
  ['nats stream info gr→', ['stream', 'info', 'größe']],
  ['nats --server nats:→', ['--server', 'nats://prod.example:4222']],
  ['nats stream add X --retention=li→', ['stream', 'add', 'X', '--retention=limits']],
  ['nats object put FILES ./re→', ['object', 'put', 'FILES', './report 1.txt']],
  ['nats stream add --config=./re→', ['stream', 'add', '--config=./report 1.txt']],
]

const {url} = await startServer({jetstream: true})
const home = temporaryFolder()
const programs = join(home, 'bin')
/**
 * The `nats` program in these shells. It completes words, and prints the arguments of all other
 * calls.
 */
const called = `#!/bin/sh
case "$1" in __complete | completion) exec '${process.execPath}' '${BIN}' "$@" ;; esac
printf '<%s>' called "$@"; echo
`
const options = {
  home,
  cwd: temporaryFolder(),
  env: {NATS_URL: url, LC_ALL: 'C.UTF-8', TERM: 'xterm', PATH: `${programs}:${process.env.PATH}`},
}

beforeAll(async () => {
  mkdirSync(programs)
  writeFileSync(join(programs, 'nats'), called, {mode: 0o755})
  writeFileSync(join(options.cwd, 'report 1.txt'), '')
  const contexts = join(home, '.config', 'nats', 'context')
  mkdirSync(contexts, {recursive: true})

  // NATS_URL takes precedence over the context.
  writeFileSync(join(contexts, 'prod.json'), JSON.stringify({url: 'nats://prod.example:4222'}))
  const client = await connectTo(url)
  for (const [i, name] of ['ORDERS', 'EU$HOME', "it's", 'a"b;c!d', 'größe'].entries()) {
    await client.createStream(name, {subjects: [`s${i}`]})
  }

  // Fill the cache, because lookups may time out on a busy machine.
  for (const flags of [[], ['--context=prod']]) {
    const ask = () => nats(['__complete', 'fish', ...flags, 'stream', 'info', ''], options)
    await until(async () => (await ask()).stdout.includes('ORDERS'))
  }
})

describe.each(Object.keys(SHELLS))('%s', (name) => {
  const program = findProgram(name)

  test.skipIf(!program)(program ? 'completes' : `completes (no ${name} here)`, async () => {
    const {start, begin} = SHELLS[name]!
    const shell = startProgram(...wrapInTerminal(`stty echo; exec ${start}`, {cols: 200}), {
      ...options,
      stdin: '',
    })
    await shell.waitForOutput()
    shell.write(`${begin}; nats ready\r`)
    await shell.waitFor('stdout', /<called><ready>/)

    for (const [i, [typed, words]] of LINES.entries()) {
      shell.write(`${typed.replaceAll('→', '\t')}\r`)
      const calls = () => shell.stdout().match(/<called>.*>/g) ?? []
      await shell.waitFor('stdout', () => calls().length > i + 1)
      expect(calls().at(-1), typed).toBe(['called', ...words].map((word) => `<${word}>`).join(''))
    }

    if (name !== 'bash') {
      shell.write('nats con\t')
      await shell.waitFor('stdout', /Manage consumers/)
    }
  })
})
