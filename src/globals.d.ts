/** The version in package.json, inserted by scripts/build.mjs. */
declare const VERSION: string

/** A hash of the build, inserted by scripts/build.mjs. */
declare const BUILD_ID: string

/** The runtime in the executable, or '' in the npm package. Inserted by the build scripts. */
declare const EXECUTABLE: '' | 'bun'

interface ImportMeta {
  /** Bun: the modules that match a pattern, each with a function that loads it. */
  glob(pattern: string): {[path: string]: () => Promise<unknown>}
}

/** The parts of Bun that the executable uses. */
declare const Bun: {
  file(fd: number): {stream(): ReadableStream<Uint8Array>}
  connect(options: {
    fd: number
    socket: {data(): void; close(): void}
  }): Promise<{end(): void; unref(): void}>
}
