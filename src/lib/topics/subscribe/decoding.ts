import type {Decoder} from '#core/codecs/decoder.ts'
import type {Format} from '#core/message/format.ts'
import type {OutputStream} from '#core/output/pipe/stream.ts'
import {type Received, StdoutWriter, Writer} from './writers.ts'

/** Writes messages with --format. */
export class FormatWriter extends StdoutWriter {
  private readonly format: Format

  constructor(output: OutputStream, format: Format) {
    super(output)
    this.format = format
  }

  write({message, time, place}: Received): void {
    this.output.write(this.format.render({...place, message, time}))
  }
}

/** Decodes bodies for another writer. */
export class DecodingWriter extends Writer {
  private readonly decoder: Decoder
  private readonly writer: Writer

  constructor(decoder: Decoder, writer: Writer) {
    super()
    this.decoder = decoder
    this.writer = writer
  }

  write(received: Received): void {
    this.decoder.decodeInPlace(received.message)
    this.writer.write(received)
  }

  override chunk(): void {
    this.writer.chunk()
  }

  override get busy(): Promise<void> | undefined {
    return this.writer.busy
  }

  /** @throws CliError (9) if bodies could not be decoded */
  override async end(): Promise<void> {
    await this.writer.end()
    this.decoder.finish()
  }
}
