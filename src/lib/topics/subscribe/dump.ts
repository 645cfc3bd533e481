import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {isDeepStrictEqual} from 'node:util'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {parsePlainJson} from '#core/base/json.ts'
import type {Message} from '#core/message/headers.ts'
import {makeFolder, writeWhole} from '#core/os/files.ts'
import {type Received, StdoutWriter, Writer} from './writers.ts'

/** Messages may be private. */
const FOLDER_MODE = 0o700
const FILE_MODE = 0o600
const CONFLICT = {
  exitCode: ExitCode.Conflict,
  hint: 'existing files are not overwritten: use another folder, or empty this one',
}
/**
 * File names of messages that are not from a stream: `1.json`, and `1_reply.json` for the reply.
 */
const NUMBERED = /^\d+(_reply)?\.json$/

/**
 * Writes each message to a file, named by its sequence in the stream or its number. Never
 * overwrites a file: numbered files need a folder that has none, and the file of a stream's message
 * may only exist with the same content.
 */
export class FolderDump extends Writer {
  private readonly folder: string

  /**
   * @param ofStream whether the messages are from a stream
   * @throws CliError; its exit code is 8 if the messages are not from a stream, and the folder has
   *   numbered files
   */
  constructor(folder: string, ofStream: boolean) {
    super()
    this.folder = folder
    attempt(`cannot make the folder ${folder}`, () => makeFolder(folder, FOLDER_MODE))
    const names = ofStream
      ? []
      : attempt(`cannot read the folder ${folder}`, () => readdirSync(folder).sort())
    const earlier = names.find((name) => NUMBERED.test(name))
    if (earlier !== undefined) {
      throw new CliError(
        `--dump: the folder ${folder} contains messages from an earlier run: ${earlier}`,
        CONFLICT,
      )
    }
  }

  write({message, number, isReply, place, reply}: Received): void {
    const file = join(this.folder, `${place?.sequence ?? number}${isReply ? '_reply' : ''}.json`)
    const record = encodeDump({...message, reply})
    attempt(`cannot write ${file}`, () => {
      try {
        writeWhole(file, record, {flags: 'wx', mode: FILE_MODE})
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
        if (!place || !holdsSame(file, record)) {
          throw new CliError(`--dump: ${file} already exists`, CONFLICT)
        }
      }
    })
  }
}

/** Writes the records to stdout, each followed by NUL, for `xargs -0`. */
export class StreamDump extends StdoutWriter {
  write({message, reply}: Received): void {
    this.output.writeText(`${encodeDump({...message, reply})}\0`)
  }
}

/** The format of the Go client: absent headers are null, the body is base64. */
export function encodeDump({subject, reply = '', headers, data}: Message): string {
  const values = new Map<string, string[]>()
  for (const [name, value] of headers ?? []) values.getOrInsert(name, []).push(value)
  return JSON.stringify({
    Subject: subject,
    Reply: reply,
    Header: headers?.length ? Object.fromEntries(values) : null,
    Data: Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString('base64'),
    Sub: null,
  })
}

/** Whether the file has the same message, perhaps with the reply subject of another consumer. */
function holdsSame(file: string, record: string): boolean {
  const parseMessage = (text: string) => ({...(parsePlainJson(text) as object), Reply: ''})
  try {
    return isDeepStrictEqual(parseMessage(readFileSync(file, 'utf8')), parseMessage(record))
  } catch {
    return false
  }
}

function attempt<T>(what: string, action: () => T): T {
  try {
    return action()
  } catch (cause) {
    if (cause instanceof CliError) throw cause
    const {code, message} = cause as NodeJS.ErrnoException
    const reason =
      code === 'ENOSPC' ? 'no space left on the disk' : message.replace(/, \w+ '.*'$/, '')
    throw new CliError(`--dump: ${what}: ${reason}`, {cause})
  }
}
