import {readdirSync, writeFileSync} from 'node:fs'
import {basename, join, resolve} from 'node:path'
import {expect} from 'vitest'
import {atEnd, temporaryFolder, workerFolder} from '../lifetime.ts'
import {findFaultyHints} from '../program/suggested.ts'
import {showOnFailure} from './failures.ts'
import {runInPool} from './process-pool.ts'
import {inProcess, type Result, Running} from './running.ts'
import {splitWords} from './shell-words.ts'
import {IN_TERMINAL, quote, type Size, wrapInTerminal} from './terminal.ts'

const ROOT = join(import.meta.dirname, '..', '..', '..')
const BIN = join(ROOT, 'bin', 'nats.js')
const JQ = join(import.meta.dirname, '..', 'tools', 'jq.cjs')
const TOOLS = {
  jq: [process.execPath, JQ].map(quote).join(' '),
  hex: `sh -c 'od -An -v -tx1 | xargs'`,
  'in-terminal': IN_TERMINAL,
}
/** Another program to test, such as the executable. */
const {NATS_PROGRAM} = process.env
/** Shared by all tests, so that the program is not compiled again for each HOME. */
const CODE_CACHE = join(ROOT, '.cache', 'test-code')

/** The words after `nats`: a command line with quotes, or a list. */
export type Words = string | readonly string[]

export type Options = {
  /**
   * Input of the command: text or bytes (through a pipe if the command is left running), `null` for
   * /dev/null (the default), or a file.
   */
  stdin?: string | Uint8Array | null | {file: string}
  env?: Record<string, string | undefined>
  /** Default: an empty temporary folder. */
  home?: string
  cwd?: string
  /** Runs the command in a new process. */
  alone?: boolean
  /** Another Node or another installation of `nats`. */
  node?: string
  bin?: string
  /** Milliseconds until a hung command is killed with SIGKILL. */
  timeout?: number
}
type TerminalOptions = Options & Size

/** Runs the program like a user. A call runs one command line to its end. */
export type Nats = {
  (words: Words, options?: Options): Promise<Result>
  /** Starts a command, which is killed at the end of the test. */
  start(words: Words, options?: Options): Running
  /**
   * Starts a command in a terminal. `stdout()` contains stdout and stderr, `write()` types.
   * `cols` and `rows` set the size.
   */
  inTerminal(words: Words, options?: TerminalOptions): Running
  /** Runs a command in a terminal without typing. */
  shownInTerminal(words: Words, options?: TerminalOptions): Promise<Result>
  /** Runs a shell script in a terminal, with `nats` on the PATH. */
  shellInTerminal(script: string, options?: TerminalOptions): Running
  /** Runs a shell script with `nats` on the PATH: for pipes and redirections. */
  shell(script: string, options?: Options): Promise<Result>
  /** Starts a shell script as the leader of a process group. */
  startShell(script: string, options?: Options): Running
  /** Runs several command lines in order. */
  each(lines: readonly Words[], options?: Options): Promise<Result[]>
  /**
   * Runs a command with --json, expects success without output on stderr, and returns the parsed
   * result.
   */
  // biome-ignore lint/suspicious/noExplicitAny: the documents are of many shapes
  json(words: Words, options?: Options): Promise<any>
  /** Expects a command to fail with this exit code and text on stderr. */
  fails(words: Words, code: number, error: string, options?: Options): Promise<Result>
  /** The same functions with NATS_URL set. */
  on(url: () => string): Nats
}

export type {Result, Running}

export const toWords = (words: Words): readonly string[] =>
  typeof words === 'string' ? splitWords(words) : words

/** Busy machines need longer timeouts than people would accept. */
const TIMEOUT = '10s'
const TERM = 'xterm-256color'
/** A command line without shell syntax other than quotes. */
export const SIMPLE = /^([\w./:@%+,= -]|'[^']*'|"[^"$`\\]*")+$/

function program(url?: () => string): Nats {
  const complete = <O extends Options>(options: O = {} as O): O =>
    url ? {...options, env: {NATS_URL: url(), NATS_TIMEOUT: TIMEOUT, ...options.env}} : options

  const start: Nats['start'] = (words, given) => {
    const options = complete(given)
    const isTyped = typeof options.stdin === 'string' || options.stdin instanceof Uint8Array
    return isTyped || options.alone || needsNewProcess(options)
      ? startAlone(words, options)
      : startPooled(words, options)
  }

  const run = (words: Words, given?: Options) => {
    const options = complete(given)
    return needsNewProcess(options)
      ? startAlone(words, options).whole()
      : startPooled(words, options).done
  }

  const inTerminal: Nats['inTerminal'] = (words, given) =>
    terminal(
      `exec ${[...commandOf(given), ...toWords(words)].map(quote).join(' ')}`,
      complete(given),
    )

  const shellInTerminal: Nats['shellInTerminal'] = (script, given) =>
    terminal(script, withProgram(complete(given)))
  const terminal = (script: string, options: TerminalOptions) => {
    const env = {TERM, ...options.env}
    return startProgram(...wrapInTerminal(script, options), {
      ...options,
      env,
      stdin: options.stdin ?? '',
    })
  }

  const startShell: Nats['startShell'] = (script, given) =>
    startProgram('bash', ['-c', script], withProgram(complete(given)), true)

  /** Puts the program on the PATH, and tools that are the same on all systems. */
  const withProgram = <O extends Options>(options: O): O => {
    const command = commandOf(options).map(quote).join(' ')
    const folder = programs.get(command) ?? workerFolder('nats-bin-')
    if (!programs.has(command)) {
      writeScript(join(folder, 'nats'), command)
      for (const [name, line] of Object.entries(TOOLS)) writeScript(join(folder, name), line)
    }

    programs.set(command, folder)
    return {
      ...options,
      env: {...options.env, PATH: `${folder}:${options.env?.PATH ?? process.env.PATH}`},
    }
  }

  return Object.assign(run, {
    start,
    inTerminal,
    shellInTerminal,
    shownInTerminal(words: Words, given: TerminalOptions = {}) {
      if (NATS_PROGRAM) return inTerminal(words, given).whole()
      const options = complete(given)
      return startPooled(words, {...options, env: {TERM, ...options.env}}, given).done
    },
    startShell,
    shell(script: string, options?: Options) {
      const [program, ...words] = SIMPLE.test(script) ? splitWords(script) : []
      return program === 'nats'
        ? run(words, withProgram(complete(options)))
        : startShell(script, options).whole()
    },
    async each(lines: readonly Words[], options?: Options) {
      const results: Result[] = []
      for (const line of lines) results.push(await run(line, options))
      return results
    },
    async json(words: Words, options?: Options) {
      const {stdout, stderr, code} = await run([...toWords(words), '--json'], options)
      expect({stderr, code}).toEqual({stderr: '', code: 0})
      return JSON.parse(stdout)
    },
    async fails(words: Words, code: number, error: string, options?: Options) {
      const result = await run(words, options)
      expect({stderr: result.stderr, code: result.code}).toEqual({
        stderr: expect.stringContaining(error),
        code,
      })
      return result
    },
    on: program,
  })
}

/**
 * Whether a command needs a new process: for another program, or for variables that Node reads only
 * when it starts.
 */
const needsNewProcess = ({node, bin, env = {}}: Options) =>
  Boolean(NATS_PROGRAM || node || bin) || Object.keys(env).some((name) => /^(NODE|SSL)_/.test(name))

/** The program with its first arguments. */
const commandOf = ({node, bin}: Options = {}): string[] =>
  NATS_PROGRAM && !node && !bin ? [resolve(NATS_PROGRAM)] : [node ?? process.execPath, bin ?? BIN]

function startAlone(words: Words, options: Options): Running {
  const [command, ...first] = commandOf(options)
  return startProgram(command!, [...first, ...toWords(words)], options)
}

/** Starts any program in the environment of a test. */
export const startProgram = (
  command: string,
  args: string[],
  options: Options,
  group?: boolean,
): Running =>
  atHome([basename(command), ...args], options, (env) => {
    const {cwd, stdin = null} = options
    return inProcess(command, args, {env, cwd, stdin, group})
  })

const startPooled = (words: Words, options: Options, terminal?: Size): Running =>
  atHome(['nats', ...toWords(words)], options, (env) => {
    const {cwd = process.cwd(), stdin} = options
    return runInPool({words: toWords(words), env, cwd, stdin: fileOf(stdin)}, terminal)
  })

/** The file to use as stdin. */
function fileOf(stdin: Options['stdin']): string {
  if (!stdin) return '/dev/null'
  if (typeof stdin === 'object' && 'file' in stdin) return stdin.file
  const file = join(temporaryFolder(), 'stdin')
  writeFileSync(file, stdin)
  return file
}

/** Writes a program that runs this command with its arguments. */
const writeScript = (path: string, command: string) =>
  writeFileSync(path, `#!/bin/sh\nexec ${command} "$@"\n`, {mode: 0o755})

/** The program without a default server. */
export const nats = program()

/** Folders for the PATH that contain `nats`, by the command that it runs. */
const programs = new Map<string, string>()
/** Empty folders that are reused as HOME, because creating one takes longer than some commands. */
const homes: string[] = []
const takeHome = () => homes.pop() ?? workerFolder('nats-home-')
const giveBack = (home: string) => void (readdirSync(home).length === 0 && homes.push(home))

function atHome(
  words: readonly string[],
  options: Options,
  launch: (env: NodeJS.ProcessEnv) => ConstructorParameters<typeof Running>[0],
): Running {
  const home = options.home ?? takeHome()
  const running = new Running(launch(environment({...options, home})), options.timeout)
  showOnFailure(words, running)
  atEnd(() => checkHints(words, running))
  if (!options.home) running.done.then(() => giveBack(home)).catch(() => {})
  return running
}

/** Every command and flag that a hint names must exist. In a terminal, hints are on stdout. */
function checkHints([program, ...words]: readonly string[], running: Running): void {
  if (!running.includes('nats: hint: ')) return
  const output = `${running.stderr()}\n${running.stdout()}`
  const faults = findFaultyHints(output, program === 'nats' ? words : [])
  if (faults.length > 0) throw new Error(`${words.join(' ')} suggests:\n${faults.join('\n')}`)
}

/** Without the variables that are for vitest, and those that a unit test sets later. */
const PASSED_ON = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(NATS_PROGRAM|NO_COLOR|CI)$/.test(name)),
)

/** Set by `npm run test:coverage`. The code cache would join the files of the build. */
const {COVERAGE_RECORDS} = process.env
const COVERAGE = COVERAGE_RECORDS && {
  NODE_V8_COVERAGE: COVERAGE_RECORDS,
  NODE_DISABLE_COMPILE_CACHE: '1',
}

function environment({env, home}: Options & {home: string}): NodeJS.ProcessEnv {
  const own = {
    HOME: home,
    // Windows uses this instead.
    USERPROFILE: home,
    NODE_COMPILE_CACHE: CODE_CACHE,
    ...COVERAGE,
  }
  return {...PASSED_ON, ...own, ...env}
}
