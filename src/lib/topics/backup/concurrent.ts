import {defaultMaxListeners} from 'node:events'
import {createLimiter} from '#core/base/concurrent.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {copiesFrom, sortByNeeds} from './order.ts'

/**
 * Bytes of the streams that are backed up at the same time. A larger stream runs alone: it fills
 * the link by itself, and a server aborts a snapshot whose acknowledgements are late.
 */
const MAX_BYTES = 1024 * 1024

/** Calls `write` when the output of all earlier streams is complete. */
export type Print = (write: () => void) => void

/**
 * A copy (a stream that mirrors or sources another, its origin) is saved first, so that it is not
 * ahead after a restore. But an origin that is a work queue or interest stream is saved first: it
 * deletes what was copied, which would otherwise be in neither backup.
 */
const mustPrecede = ({config: one}: StreamInfo, {config: other}: StreamInfo): boolean =>
  (other.retention === 'limits' && copiesFrom(one, other)) ||
  (one.retention !== 'limits' && copiesFrom(other, one))

/** Starts the backups of streams, several at a time if they are small. */
export function startBackups<T>(
  streams: StreamInfo[],
  save: (stream: string, print: Print) => Promise<T>,
) {
  // Each unfinished backup listens for the exit of the process, to remove its files.
  process.setMaxListeners(defaultMaxListeners + 2 * CONCURRENCY.tasks)

  const limit = createLimiter(CONCURRENCY.tasks, MAX_BYTES)
  const stopped = new AbortController()
  const copies = streams.filter(({config}) => config.mirror || config.sources)
  const listEarlier = (info: StreamInfo) =>
    (copies.includes(info) ? streams : copies).filter((other) => mustPrecede(other, info))
  const start = (info: StreamInfo, earlier: Promise<unknown>) => {
    const output = holdOutput()
    const work = () => {
      stopped.signal.throwIfAborted()
      return save(info.config.name, output.print)
    }
    const saving = earlier.then(() => limit(work, estimateSize(info)))
    return {output, saving, settled: saving.catch(() => {})}
  }

  const sorted = streams.toSorted((a, b) => (a.config.name < b.config.name ? -1 : 1))
  const backups = new Map<string, ReturnType<typeof start>>()
  for (const info of sortByNeeds(sorted, listEarlier)) {
    const earlier = listEarlier(info).map(({config}) => backups.get(config.name)?.settled)
    backups.set(info.config.name, start(info, Promise.all(earlier)))
  }

  return {
    /** Shows the output of a backup, and returns its result. */
    showAndAwait(stream: string): Promise<T> {
      const {output, saving} = backups.get(stream)!
      output.release()
      return saving
    },
    /** Starts no more backups, and waits for those that are running. */
    async stop(): Promise<void> {
      stopped.abort()
      for (const {output, settled} of backups.values()) {
        output.release()
        await settled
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
