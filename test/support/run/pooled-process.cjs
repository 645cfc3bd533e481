// Runs one command line after the other, each with its own environment, working directory and
// stdin. This saves the start of Node, which takes longer than most commands (process-pool.ts).
const {closeSync, openSync} = require('node:fs')
const {join} = require('node:path')
const {setTimeout} = require('node:timers/promises')
const tty = require('node:tty')

const [, , program, token] = process.argv
const {main, load} = require(program)
const isolation = load('isolation')

// `nats shell` starts the program again.
process.argv = [process.execPath, join(program, '..', '..', 'bin', 'nats.js')]

/** Whether no timer, connection or file operation is active. */
const isQuiet = () =>
  process.getActiveResourcesInfo().every((name) => /^(Pipe|TTY)Wrap$/.test(name))

let hasNullInput = true

async function replaceStdin(file) {
  if (hasNullInput && file === '/dev/null') return
  hasNullInput = file === '/dev/null'

  // An opened file gets the lowest free descriptor: 0, unless another thread of Node has just taken
  // that. It may need the event loop to give it back.
  closeSync(0)
  for (let fd = openSync(file); fd !== 0; fd = openSync(file)) {
    closeSync(fd)
    await setTimeout(1)
  }
}

process.on('message', async (job) => {
  if (job === 'quiet?') return process.send(isQuiet())
  const {words, env, cwd, stdin} = job
  for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name]
  // The program must not use its own code cache.
  Object.assign(process.env, env, {NODE_DISABLE_COMPILE_CACHE: '1'})
  const home = process.cwd()
  process.chdir(cwd)
  if (!tty.isatty(0)) await replaceStdin(stdin)

  const {isolate} = await isolation
  const code = await isolate(() => main(words))

  process.chdir(home)
  // A terminal has only one output.
  const outputs = process.stdout.isTTY ? [process.stdout] : [process.stdout, process.stderr]
  for (const output of outputs) output.write(`\0${token}${String(code).padStart(3)}\0`)
})
// The parent has ended, and a command may still be running.
process.on('disconnect', () => {
  if (process.env.NODE_V8_COVERAGE) require('node:v8').takeCoverage()
  process.kill(process.pid, 'SIGKILL')
})
