import {CliError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import {textOrNoneFlag} from '#core/flags/flags.ts'
import {readNamedText} from '#core/os/files.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import codes from './codes.json' with {type: 'json'}

/** An error of JetStream, with the names of the server's own errors.json. */
export type ErrorCode = {
  /** Its name in the source of the server: JSStreamNotFoundErr. */
  constant: string
  /** The HTTP status. */
  code: number
  /** The number after a description: `stream not found (10059)`. */
  error_code: number
  /** The message of the server, with placeholders such as `{err}`. */
  description: string
  comment: string
  /** What the error means, and how to solve it. */
  help: string
}

/** A blank entry, which supplies the values of missing fields. */
export const NO_ERROR: ErrorCode = {
  constant: '',
  code: 0,
  error_code: 0,
  description: '',
  comment: '',
  help: '',
}

export const errorsFlag = textOrNoneFlag(
  'FILE',
  "Table to use instead of the built-in one, in the format of the server's errors.json",
)

/**
 * Reads a table of errors; the default has those of servers up to 2.15.
 *
 * @throws UsageError or CliError for an unusable file
 */
export const readErrorCodes = (file?: string): ErrorCode[] =>
  file === undefined ? codes : parseErrorCodes(quote(file), readNamedText(file))

/**
 * Parses a table, and keeps unknown fields.
 *
 * @param name for error messages
 */
export function parseErrorCodes(name: string, text: string): ErrorCode[] {
  const document = parseJsonDocument(name, text)
  if (!Array.isArray(document)) {
    throw new CliError(`${name} is not a table of errors: it must be a JSON array`)
  }
  return fitToModel(document, [NO_ERROR])
}

/** Returns a list of faults for each entry, in the same order. A valid entry has an empty list. */
export function entryFaults(entries: ErrorCode[]): string[][] {
  const uses = new Map<string | number, number>()
  for (const {constant, error_code: number} of entries) {
    for (const value of [constant, number]) uses.set(value, (uses.get(value) ?? 0) + 1)
  }

  const isDuplicate = (value: string | number) => uses.get(value)! > 1
  return entries.map(({constant, code, error_code: number, description}) => {
    const faults: [boolean, string][] = [
      [!(number >= 10_000 && number <= 65_535), 'error_code must be a number from 10000 to 65535'],
      [isDuplicate(number), `error_code ${number} is taken`],
      [!(code >= 300 && code <= 599), 'code must be an HTTP status from 300 to 599'],
      [
        !/^[A-Z]\w*$/.test(constant),
        'constant must be a Go identifier that begins with a capital letter',
      ],
      [constant !== '' && isDuplicate(constant), `constant ${constant} is taken`],
      [description === '', 'description is required'],
    ]
    return faults.flatMap(([isWrong, fault]) => (isWrong ? [fault] : []))
  })
}
