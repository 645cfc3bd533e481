/** The version in package.json, inserted by scripts/build/build.mjs. */
declare const VERSION: string

/** A hash of the build, inserted by scripts/build/build.mjs. */
declare const BUILD_ID: string

/** The runtime in the executable, or '' in the npm package. Inserted by the build scripts. */
declare const EXECUTABLE: '' | 'bun'

/** Whether bin/dev.js runs the program. */
declare const FROM_SOURCE: boolean

/** A socket of Bun. */
type BunHandle = {
  /** Returns the number of bytes that were accepted, or -1 if the socket is closed. */
  write(bytes: Uint8Array): number
  setNoDelay(noDelay: boolean): void
  pause(): void
  resume(): void
  end(): void
  close(): void
  unref(): void
}

/** The parts of Bun that the executable uses. */
declare const Bun: {
  file(fd: number): {stream(): ReadableStream<Uint8Array>}
  dns: {
    lookup(host: string, options: {backend: 'system'}): Promise<{address: string; family: number}[]>
  }
  connect(
    options: ({fd: number} | {hostname: string; port: number}) & {socket: object},
  ): Promise<BunHandle>
}
