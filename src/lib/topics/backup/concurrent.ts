import {defaultMaxListeners} from 'node:events'
import {createLimiter} from '../../core/base/concurrent.ts'
import {CONCURRENCY} from '../../core/base/limits.ts'
import type {StreamInfo} from '../../core/jetstream/api/streams.ts'

/**
 * Bytes of the streams that are backed up at the same time. A larger stream runs alone: it fills
 * the link by itself, and a server aborts a snapshot whose acknowledgements are late.
 */
const MAX_BYTES = 1024 * 1024

/** Calls `write` when the output of all earlier streams is complete. */
export type Print = (write: () => void) => void

/** Starts the backups of streams in the order of their names, several at a time if they are small. */
export function startBackups<T>(
  streams: StreamInfo[],
  save: (stream: string, print: Print) => Promise<T>,
) {
  // Each unfinished backup listens for the exit of the process, to remove its files.
  process.setMaxListeners(defaultMaxListeners + 2 * CONCURRENCY.tasks)

  const limit = createLimiter(CONCURRENCY.tasks, MAX_BYTES)
  const stopped = new AbortController()
  const start = (info: StreamInfo) => {
    const output = holdOutput()
    const saving = limit(() => {
      stopped.signal.throwIfAborted()
      return save(info.config.name, output.print)
    }, estimateSize(info))
    return {output, saving, ended: saving.catch(() => {})}
  }

  const sorted = streams.toSorted((a, b) => (a.config.name < b.config.name ? -1 : 1))
  const backups = new Map(sorted.map((info) => [info.config.name, start(info)]))

  return {
    /** Shows the output of a backup, and returns its result. */
    finish(stream: string): Promise<T> {
      const {output, saving} = backups.get(stream)!
      output.release()
      return saving
    },
    /** Starts no more backups, and waits for those that are running. */
    async stop(): Promise<void> {
      stopped.abort()
      for (const {output, ended} of backups.values()) {
        output.release()
        await ended
      }
    },
  }
}

/** Older servers send whole files, which can still contain deleted messages. */
function estimateSize({state}: StreamInfo): number {
  const messages = Number(state.messages)
  if (messages === 0) return 0
  return Math.ceil((Number(state.bytes) / messages) * (messages + Number(state.num_deleted ?? 0)))
}

function holdOutput(): {print: Print; release(): void} {
  const held: (() => void)[] = []
  let isReleased = false
  return {
    print(write) {
      if (isReleased) write()
      else held.push(write)
    },
    release() {
      isReleased = true
      for (const write of held.splice(0)) write()
    },
  }
}
