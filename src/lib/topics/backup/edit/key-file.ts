import {closeSync, fsyncSync, openSync, rmSync, writeFileSync} from 'node:fs'
import {basename, join, resolve} from 'node:path'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {isObject} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import {readNamedText, withFileName} from '#core/os/files.ts'
import {partialPath, removeAbandoned} from '#core/os/partial-file.ts'
import {renameFile} from '#core/os/platform.ts'

export const SECRET_BYTES = 32
/** Just below the longest string of Node. */
const MAX_FILE_BYTES = 500 * 2 ** 20
const WRITE_AT_CHARACTERS = 65536

/** `secret` is the key of the hashes. `originals` maps each hash to the text that it replaces. */
export type ObfuscationKeys = {secret: Buffer; originals: Map<string, string>}

/** The key file is next to the folder, so that it is not handed over with the backup. */
export const getKeyPath = (target: string): string =>
  join(target, '..', `${basename(resolve(target))}.keys.json`)

/** @throws CliError if the file is missing (3) or not a key file */
export function readKeyFile(path: string): ObfuscationKeys {
  const text = readNamedText(path, {maxSize: MAX_FILE_BYTES, absentCode: ExitCode.NotFound})
  const hint = '`nats backup edit --obfuscate` writes the key file as TARGET.keys.json'
  const refuse = (problem: string) =>
    new CliError(`${quote(path)} is not a key file: ${problem}`, {hint})

  const json = parseJsonDocument(quote(path), text, hint)
  if (!isObject(json) || json.version !== 1) throw refuse('its format version must be 1')

  const secret = Buffer.from(typeof json.secret === 'string' ? json.secret : '', 'base64')
  if (secret.length !== SECRET_BYTES) throw refuse(`it has no secret of ${SECRET_BYTES} bytes`)
  if (!isObject(json.map)) throw refuse('it has no map')

  const originals = new Map<string, string>()
  for (const [hash, original] of Object.entries(json.map)) {
    if (typeof original !== 'string') throw refuse(`the value of ${quote(hash)} is not a string`)
    originals.set(hash, original)
  }
  return {secret, originals}
}

/** Writes a key file piece by piece: if messages have IDs, it has an entry for each message. */
export class KeyFileWriter {
  private readonly path: string
  private readonly partial: string
  private readonly file: number
  private readonly onExit = () => this.abandon()
  private unwritten: string
  private separator = ''
  private isOpen = true

  constructor(path: string, secret: Buffer) {
    this.path = path
    removeAbandoned(path)
    this.partial = partialPath(path)
    this.file = openSync(this.partial, 'wx', 0o600)
    this.unwritten = `{"version":1,"secret":"${secret.toString('base64')}","map":{`
    // A signal can end the program without running `finally`.
    process.once('exit', this.onExit)
  }

  add(hash: string, original: string): void {
    this.unwritten += `${this.separator}\n${JSON.stringify(hash)}:${JSON.stringify(original)}`
    this.separator = ','
    if (this.unwritten.length < WRITE_AT_CHARACTERS) return

    this.write(this.unwritten)
    this.unwritten = ''
  }

  private write(text: string): void {
    withFileName(this.path, () => writeFileSync(this.file, text))
  }

  finish(): void {
    this.write(`${this.unwritten}\n}}\n`)
    fsyncSync(this.file)
    this.close()
    renameFile(this.partial, this.path)
  }

  /** After `finish` it does nothing. */
  abandon(): void {
    this.close()
    rmSync(this.partial, {force: true})
  }

  private close(): void {
    process.removeListener('exit', this.onExit)
    if (this.isOpen) closeSync(this.file)
    this.isOpen = false
  }
}
