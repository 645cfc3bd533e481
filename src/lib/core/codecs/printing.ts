import {ANY} from '#core/expression/types.ts'
import {Format, type PrintedKind} from '#core/message/format.ts'
import type {MessageForm} from '#core/message/record.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {DecodeOptions} from './choose.ts'
import {Decoder} from './decoder.ts'
import {compileField} from './field.ts'
import {type Filter, openFilter} from './filter.ts'

/** How received messages are printed. */
export type Printing = {form: MessageForm; format?: Format; decoder?: Decoder; filter?: Filter}

type Options = {
  form: MessageForm
  /** The kind of output, which determines the functions of --format. */
  kind: PrintedKind
  format?: string
  /** Undefined to decode nothing. */
  decoding?: DecodeOptions
  /** Whether to point to --decode if a body is not text. */
  mayHint?: boolean
  expression?: string
  reporter: Reporter
}

/**
 * @throws UsageError for wrong values of --format, --decode, --schema and --expression; CliError
 *   for an unreadable schema
 */
export async function openPrinting(options: Options): Promise<Printing> {
  const {kind, decoding, mayHint, expression, reporter} = options
  const form = options.format === undefined ? options.form : 'raw'
  const decoder = decoding && (await Decoder.open({...decoding, form, reporter}))
  const findField = (path: string) => compileField(path, decoder?.type ?? ANY)
  const format =
    options.format === undefined ? undefined : new Format(options.format, kind, findField)
  const filter =
    expression === undefined
      ? undefined
      : openFilter(expression, decoder, reporter, kind !== 'message')
  const hinting =
    mayHint && !format ? await Decoder.open({isOnlyHinting: true, form, reporter}) : undefined
  return {form: options.form, format, decoder: decoder ?? hinting, filter}
}
