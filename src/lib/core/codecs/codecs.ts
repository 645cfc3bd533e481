import {UsageError} from '#core/base/errors.ts'
import type {SavedContext} from '#core/connection/context-store/store.ts'
import type {EncodeFlags} from '#core/message/encoding.ts'
import type {PrintedKind} from '#core/message/format.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isOutputTerminal} from '#core/output/terminal.ts'
import {chooseDecoding, chooseSchemas} from './choose.ts'
import type {Decoder} from './decoder.ts'
import type {Encoder} from './encoder.ts'
import type {DecodeFlags, PrintFlags} from './flags.ts'
import type {Printing} from './printing.ts'
import type {SchemaOptions} from './schemas.ts'

type CodecsOptions = {
  /** Whether --json is given. */
  json: boolean
  /** Called only when its defaults are needed, because it throws if the context is invalid. */
  context: () => SavedContext | undefined
  reporter: Reporter
}

/**
 * Opens what a command needs to print, decode and encode bodies. Every command loads this file, so
 * it imports the formats only when they are used.
 */
export class Codecs {
  private readonly options: CodecsOptions

  constructor(options: CodecsOptions) {
    this.options = options
  }

  /**
   * How to print received messages, by --raw, --json, --format and --decode. The context can have
   * defaults for --decode and --schema, which do not change the exact bytes of --raw.
   *
   * @param kind what is printed: `message`, `stored`, …
   * @throws UsageError for invalid flags
   */
  async printing(flags: PrintFlags, kind: PrintedKind): Promise<Printing> {
    const {raw, format, expression} = flags
    const usualForm = this.options.json ? 'json' : 'text'
    const form = raw ? 'raw' : usualForm
    const decoding = chooseDecoding(
      flags,
      raw && !flags.decode ? undefined : this.options.context(),
    )
    const mayHint = !decoding && !flags.decode && form === 'text' && isOutputTerminal()
    if (!format && !expression && !decoding && !mayHint) return {form}

    const {openPrinting} = await import('./printing.ts')
    return openPrinting({
      form,
      kind,
      format,
      decoding,
      mayHint,
      expression,
      reporter: this.options.reporter,
    })
  }

  /**
   * Decodes bodies for a table or a selection, each to one line; undefined without --decode and
   * --schema.
   */
  async decoder(flags: DecodeFlags): Promise<Decoder | undefined> {
    const decoding = chooseDecoding(flags, this.options.context())
    if (!decoding) return undefined
    const {Decoder} = await import('./decoder.ts')
    return Decoder.open({
      ...decoding,
      form: this.options.json ? 'json' : 'raw',
      reporter: this.options.reporter,
    })
  }

  /**
   * Converts bodies for --encode; undefined without it.
   *
   * @throws UsageError for an invalid format or schema
   */
  async encoder(flags: EncodeFlags): Promise<Encoder | undefined> {
    const {encode, schema} = flags
    if (encode === undefined && schema) {
      throw new UsageError('--schema needs a format', 'add --encode protobuf or --encode avro')
    }
    if (encode === undefined) return undefined
    return (await import('./encoder.ts')).Encoder.open(encode, this.schemaOptions(flags))
  }

  /** The schemas of the flags, or else of the context. */
  schemaOptions(flags: DecodeFlags): SchemaOptions {
    return chooseSchemas(flags, this.options.context())
  }
}
