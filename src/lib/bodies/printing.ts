import {ANY} from '../expression/types.ts'
import {Format, type PrintedKind} from '../message/format.ts'
import type {MessageForm} from '../message/record.ts'
import {Decoder} from './decoder.ts'
import {compileField} from './field.ts'
import {type Filter, openFilter} from './filter.ts'
import {parseDecode} from './kind.ts'

/** How received messages are printed. */
export type Printing = {form: MessageForm; format?: Format; decoder?: Decoder; filter?: Filter}

type Options = {
  form: MessageForm
  /** The kind of output, which determines the functions of --format. */
  kind: PrintedKind
  format?: string
  /** Undefined to decode only bodies with a schema, `none` to decode nothing. */
  decode?: string
  /** The context that `decode` is from. */
  context?: string
  schema?: string[]
  expression?: string
  warn: (text: string) => void
}

/**
 * @throws UsageError for wrong values of --format, --decode, --schema and --expression; CliError for an unreadable
 *   schema
 */
export async function openPrinting(options: Options): Promise<Printing> {
  const {kind, decode, context, schema, expression, warn} = options
  if (context !== undefined) parseDecode(decode!, `decode in the context "${context}"`)
  const form = options.format === undefined ? options.form : 'raw'
  const decoder = decode === 'none' ? undefined : await Decoder.open({decode, schema, form, warn})
  const findField = (path: string) => compileField(path, decoder?.type ?? ANY)
  const format = options.format === undefined ? undefined : new Format(options.format, kind, findField)
  const filter = expression === undefined ? undefined : openFilter(expression, decoder, warn, kind !== 'message')
  return {form: options.form, format, decoder, filter}
}
