import {mkdirSync, readFileSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {expect} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats, type Options, type Result} from '#support/run/cli.ts'

/** A HOME with saved contexts, and functions that run `nats context` in it. */
export class Store {
  readonly home = temporaryFolder('nats-home-')
  readonly folder = join(this.home, '.config/nats')

  /** Runs `nats context …`. */
  context(words: string[], options: Options = {}): Promise<Result> {
    return nats(['context', ...words], {home: this.home, cwd: this.home, ...options})
  }

  /** Runs `nats context …`, expects success without output on stderr, and returns stdout. */
  async succeed(words: string[], options: Options = {}): Promise<string> {
    const {stdout, stderr, code} = await this.context(words, options)
    expect({stderr, code}).toEqual({stderr: '', code: 0})
    return stdout
  }

  file(name: string): string {
    return join(this.folder, 'context', `${name}.json`)
  }

  /** Reads the file of a context. */
  saved(name: string): Record<string, unknown> {
    return JSON.parse(readFileSync(this.file(name), 'utf8'))
  }

  /** Writes the file of a context, like another client or a user. */
  put(name: string, text: string): void {
    mkdirSync(dirname(this.file(name)), {recursive: true})
    writeFileSync(this.file(name), text)
  }

  selected(): string {
    return readFileSync(join(this.folder, 'context.txt'), 'utf8')
  }
}
