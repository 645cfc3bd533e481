import {randomBytes} from 'node:crypto'
import {existsSync, realpathSync, rmSync} from 'node:fs'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {checkTarget} from '../archive/pending-folder.ts'
import {BackupWriter, type FinishOptions} from '../archive/writer.ts'
import {type EditFlags, isObfuscating} from './flags.ts'
import {
  getKeyPath,
  KeyFileWriter,
  type ObfuscationKeys,
  readKeyFile,
  SECRET_BYTES,
} from './key-file.ts'
import {Obfuscator} from './obfuscate.ts'
import {TokenHasher} from './tokens.ts'

/** The folder and the key file that an edit writes. A dry run checks them, and writes neither. */
export class EditTarget {
  readonly folder: string
  /** Undefined in a dry run. */
  readonly writer: BackupWriter | undefined
  readonly obfuscator: Obfuscator | undefined
  readonly keyPath: string | undefined
  private readonly keyWriter: KeyFileWriter | undefined

  /** @throws CliError (8) if the folder is in use, or another key file would be replaced */
  constructor(folder: string, config: StreamConfig, flags: EditFlags) {
    this.folder = folder
    checkTarget(folder)
    const keyPath = getKeyPath(folder)
    const keys = isObfuscating(flags) ? loadKeys(keyPath, flags['obfuscation-key']) : undefined
    if (!flags['dry-run']) this.writer = new BackupWriter(folder, config)
    if (!keys) return

    try {
      this.keyPath = keyPath
      if (!flags['dry-run']) this.keyWriter = new KeyFileWriter(keyPath, keys.secret)
      const hasher = new TokenHasher(keys, (hash, original) => this.keyWriter?.add(hash, original))
      this.obfuscator = new Obfuscator(hasher, config)
    } catch (error) {
      this.abandon()
      throw error
    }
  }

  /** The key file comes first, so that no obfuscated backup exists without it. */
  finish(options: FinishOptions): void {
    const {keyPath} = this
    const isNewKeyFile = keyPath !== undefined && !existsSync(keyPath)
    this.keyWriter?.finish()
    try {
      this.writer?.finish(options)
    } catch (error) {
      if (isNewKeyFile) rmSync(keyPath, {force: true})
      throw error
    }
  }

  abandon(): void {
    this.keyWriter?.abandon()
    this.writer?.abandon()
  }
}

/** A key file is only replaced if it is the one to reuse: the new one has all of its entries. */
function loadKeys(keyPath: string, reusedPath: string | undefined): ObfuscationKeys {
  const keys: ObfuscationKeys =
    reusedPath === undefined
      ? {secret: randomBytes(SECRET_BYTES), originals: new Map()}
      : readKeyFile(reusedPath)
  if (!existsSync(keyPath)) return keys
  if (reusedPath !== undefined && realpathSync(reusedPath) === realpathSync(keyPath)) return keys

  throw new CliError(`the key file ${quote(keyPath)} already exists`, {
    exitCode: ExitCode.Conflict,
    hint: 'reuse it with --obfuscation-key, or give another target',
  })
}
