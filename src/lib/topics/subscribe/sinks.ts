import {followsGoClient} from '#core/base/compat.ts'
import type {Printing} from '#core/codecs/printing.ts'
import type {Acknowledger} from '#core/jetstream/consume/acknowledger.ts'
import type {OutputStream} from '#core/output/pipe/stream.ts'
import {isOutputTerminal} from '#core/output/terminal.ts'
import {readsStream, type SubscribeFlags} from './flags.ts'
import type {SubscribeEnvironment} from './host.ts'
import type {ReportResult} from './report.ts'
import {
  AcknowledgingWriter,
  JsonWriter,
  type MessageSink,
  RawWriter,
  TextWriter,
  type Writer,
} from './writers.ts'

const DEFAULT_TOP = 10

/** A sink, and the result of the command after the sink has ended. */
export type OpenSink = {sink: MessageSink; result?: () => ReportResult}

/** Opens the sink that the flags ask for. Less common ones are loaded only when used. */
export async function openSink(
  flags: SubscribeFlags,
  printing: Printing,
  output: OutputStream,
  {reporter, interrupt}: SubscribeEnvironment,
  acknowledger?: Acknowledger,
): Promise<OpenSink> {
  const {json = false, translate} = flags
  if (flags.graph) {
    const {Graph} = await import('./report.ts')
    return {sink: new Graph()}
  }

  if (flags['report-subjects'] || flags['report-subscriptions']) {
    const {Report} = await import('./report.ts')
    const bySubscription = flags['report-subscriptions'] ?? false
    const top = flags['report-top'] ?? DEFAULT_TOP
    const report = new Report({top, bySubscription, live: isOutputTerminal(), silent: json})
    return {sink: report, result: () => report.result}
  }

  const format = await openWriter(flags, printing, output)
  const writer = acknowledger ? new AcknowledgingWriter(format, output, acknowledger) : format
  if (printing.decoder) {
    const {DecodingWriter} = await import('./decoding.ts')
    return {sink: new DecodingWriter(printing.decoder, writer)}
  }

  if (translate === undefined) return {sink: writer}
  const {TranslatingSink} = await import('./translate.ts')
  return {sink: new TranslatingSink(translate, writer, reporter, interrupt)}
}

async function openWriter(
  flags: SubscribeFlags,
  {format}: Printing,
  output: OutputStream,
): Promise<Writer> {
  const {raw, json, dump, timestamp} = flags
  if (dump !== undefined) {
    const {FolderDump, StreamDump} = await import('./dump.ts')
    return dump === '-' ? new StreamDump(output) : new FolderDump(dump, readsStream(flags))
  }

  if (format) {
    const {FormatWriter} = await import('./decoding.ts')
    return new FormatWriter(output, format)
  }

  if (raw) return new RawWriter(output, followsGoClient() ? 'nil body' : '')
  const parts = {headersOnly: flags['headers-only'], subjectsOnly: flags['subjects-only']}
  const options = {...parts, timestamp, deltaTime: flags['delta-time']}
  return json ? new JsonWriter(output, options) : new TextWriter(output, options)
}
