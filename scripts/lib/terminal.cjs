// Runs a bash script in a new terminal: `node terminal.cjs SCRIPT`. It types its stdin, prints what
// the terminal receives, and ends with the exit code of the script. Killing it hangs up.
//
// node-pty only opens the terminal: its `spawn` can lose the end of the output, and cannot pass on
// messages. This file is CommonJS, which starts faster.
const {spawn} = require('node:child_process')
const {readSync, writeSync} = require('node:fs')
const {constants} = require('node:os')
const {Writable} = require('node:stream')
const {ReadStream} = require('node:tty')
const {requireBinary} = require('@lydell/node-pty/requireBinary')

const CTRL_D = Buffer.from([4])
const RETRY_MS = 5

// The function `open` of the package would also read the input that is meant for the script.
const {master, slave, pty: path} = requireBinary('pty.node').open(80, 24)

// The first terminal that the leader of a session opens becomes its controlling terminal.
const attach = `exec <>${path} >&0 2>&0 ${master}>&- ${slave}>&-`
const child = spawn('bash', ['-c', `${attach}\n${process.argv[2]}`], {
  detached: true,
  stdio: ['ignore', 'ignore', 'inherit', ...(process.send ? ['ipc'] : [])],
})

const output = new ReadStream(master)
output.on('data', (data) => process.stdout.write(data))

/** Returns the number of bytes that were read or written: 0 if that would have to wait. */
function transfer(readOrWrite, buffer) {
  // macOS closes the terminal when the script ends.
  if (output.destroyed) return 0
  try {
    return readOrWrite(master, buffer)
  } catch (error) {
    if (error.code === 'EAGAIN' || error.code === 'EIO') return 0
    throw error
  }
}

/** Unlike a stream of Node, this does not block the output while the input is full. */
function type(keys, done) {
  const rest = keys.subarray(transfer(writeSync, keys))
  if (rest.length > 0) setTimeout(type, RETRY_MS, rest, done)
  else done()
}

function printRemainingOutput() {
  for (;;) {
    const buffer = Buffer.alloc(4096)
    const size = transfer(readSync, buffer)
    if (size === 0) return
    process.stdout.write(buffer.subarray(0, size))
  }
}

process.stdin.pipe(
  new Writable({
    write: (keys, _encoding, done) => type(keys, done),
    final: (done) => type(CTRL_D, done),
  }),
)

process.on('message', (message) => child.send(message))
child.on('message', (message) => process.send(message))
process.on('disconnect', () => process.exit())

child.on('exit', (code, signal) => {
  printRemainingOutput()
  process.stdout.write('', () => process.exit(code ?? 128 + constants.signals[signal]))
})
