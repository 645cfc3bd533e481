import {execFileSync} from 'node:child_process'
import {closeSync, constants, openSync, readSync} from 'node:fs'
import {join} from 'node:path'
import {atEnd, temporaryFolder} from '../lifetime.ts'
import {until} from '../servers/until.ts'
import type {Nats} from './cli.ts'

/** Starts a command whose stdout is a pipe that is read only when the test says so. */
export function startWithPipe(nats: Nats, line: string) {
  const path = join(temporaryFolder(), 'pipe')
  execFileSync('mkfifo', [path])
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  let isOpen = true
  const close = () => {
    if (isOpen) closeSync(reader)
    isOpen = false
  }
  atEnd(close)

  const running = nats.startShell(`exec > '${path}'; exec nats ${line}`)
  let output = ''
  const read = (size = 65_536): number => {
    const buffer = Buffer.alloc(size)
    try {
      const length = readSync(reader, buffer)
      output += buffer.toString('latin1', 0, length)
      return length
    } catch {
      return 0
    }
  }

  return {
    running,
    close,
    waitForOutput: (text = '') =>
      until(() => {
        while (read(1) > 0) if (output.includes(text)) return true
        return false
      }),
    /** Reads until the command has ended. */
    async readAll() {
      while (!running.hasEnded) {
        if (!read()) await new Promise((resolve) => setTimeout(resolve, 1))
      }
      while (read());
      return output
    },
  }
}
