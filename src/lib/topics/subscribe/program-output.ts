// The programs of --command write to our stdout and stderr. If the reader of such a pipe exits
// (`| head -1`), they fail through no fault of their message. An exit code does not show this:
// Python then exits with 120, and Node with 1. So the pipes themselves are checked. Some are
// watched: the system reports when their reader exits. For the others, only a write shows it.
import {PipeReaderWatcher} from '#core/output/pipe/pipe-reader.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import type {ChildExit} from './child.ts'

/** The exit code of a shell whose command has died of SIGPIPE. */
const SIGPIPE_CODE = 141
/** Time for the system to report that the reader of a pipe has exited. */
const READER_MS = 20

/** The output that the programs of a worker share. */
export class ProgramOutput {
  private readonly stdoutReader = new PipeReaderWatcher(1)
  private readonly stderrReader = new PipeReaderWatcher(2)
  private readonly readers = [this.stdoutReader, this.stderrReader]
  /**
   * Set if stdout is a pipe that is not watched. We then copy the program's output to it, so that
   * a failed write shows us that the reader has exited.
   */
  readonly stdoutCopy = this.stdoutReader.needsProbe ? new OutputStream() : undefined

  /** Whether stdout or stderr has lost its reader. To be called after a program has exited. */
  async hasLostReader({code, signal}: ChildExit): Promise<boolean> {
    // Stderr is never copied. If it is a pipe that is not watched, SIGPIPE is the only evidence.
    const isSigpipe = signal === 'SIGPIPE' || code === SIGPIPE_CODE
    if (isSigpipe && this.stderrReader.needsProbe) return true

    // The report of the system takes time, so only a program that has failed waits for it.
    const watched = code === 0 ? [] : this.readers.filter(({isWatched}) => isWatched)
    try {
      // Each of these rejects if its reader has exited.
      await this.stdoutCopy?.taken()
      await Promise.all(watched.map((reader) => reader.stays(READER_MS)))
      return false
    } catch {
      return true
    }
  }

  close(): void {
    for (const reader of this.readers) reader.close()
  }
}
