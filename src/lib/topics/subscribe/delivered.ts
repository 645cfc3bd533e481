// This file prints the messages of `consumer next` and `consumer sub`. A chunk is the messages of
// one read of the socket: `Printer.message` is called for each of them, and then `Printer.chunk`.
// They are acknowledged together, and only after stdout has accepted them, so that a message that
// could not be printed is delivered again.
import type {Integer} from '#core/base/integers.ts'
import {delay} from '#core/base/timer.ts'
import type {Printing} from '#core/codecs/printing.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {type ConsumerInfo, isPush} from '#core/jetstream/api/consumers.ts'
import {type Acknowledgement, Acknowledger} from '#core/jetstream/consume/acknowledger.ts'
import {Pull} from '#core/jetstream/consume/pull.ts'
import {Push} from '#core/jetstream/consume/push.ts'
import {headerLines, type MessageRecord, renderBody} from '#core/message/record.ts'
import {formatTimeOfDay, goDuration} from '#core/output/human.ts'
import type {OutputStream} from '#core/output/pipe/stream.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Delivered, Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {DecodingWriter, FormatWriter} from './decoding.ts'
import {
  JsonWriter,
  type MessageOrigin,
  RawWriter,
  type Received,
  StdoutWriter,
  type Writer,
} from './writers.ts'

export type DeliveredRecord = MessageRecord & {
  stream: string
  consumer: string
  sequence: Integer
  consumer_sequence: Integer
  deliveries: number
  pending: Integer
}

/** The text format of `consumer next`. */
class ConsumerTextWriter extends StdoutWriter {
  write({message: {subject, headers, data}, place}: Received): void {
    // Every message of a consumer has a place in its stream.
    const {deliveries, consumerSequence, sequence, pending} = place!
    const counters = `tries: ${deliveries} / cons seq: ${consumerSequence} / str seq: ${sequence} / pending: ${pending}`
    const headerSection = headers?.length
      ? ['', 'Headers:', '', ...headerLines(headers).map((line) => `  ${line}`), '', 'Data:']
      : []
    const headline = `[${formatTimeOfDay()}] subj: ${subject} / ${counters}`
    this.output.writeText(`${[headline, ...headerSection].join('\n')}\n\n`)
    this.output.write(renderBody(data, {raw: true}))
    this.output.writeText('\n')
  }
}

const WRITERS = {text: ConsumerTextWriter, raw: RawWriter, json: JsonWriter}

function openWriter({form, format, decoder}: Printing, output: OutputStream): Writer {
  const writer = format ? new FormatWriter(output, format) : new WRITERS[form](output)
  return decoder ? new DecodingWriter(decoder, writer) : writer
}

const ACKNOWLEDGEMENT_LINES: Record<Acknowledgement, string> = {
  '+ACK': 'Acknowledged message',
  '-NAK': 'Negative Acknowledged message',
  '+TERM': 'Terminated message',
}

type PrintOptions = {
  printing: Printing
  /** Undefined for no acknowledgement. */
  acknowledge?: Acknowledgement
  /** Do not print the acknowledgement of each message. */
  quiet?: boolean
  /** Maximum random time before each acknowledgement, in milliseconds. */
  delay?: number
  /** How long to wait for a message, and for confirmations, in milliseconds. */
  timeout: number
  /** Number of messages of a pull consumer. */
  count: number
  /** Queue group of a push consumer, instead of its own. */
  group?: string
  interrupt?: AbortSignal
  reporter: Reporter
}

/** Prints messages, and acknowledges them when the reader of stdout has them. */
class Printer implements Receiver {
  private readonly writer: Writer
  private readonly acknowledger: Acknowledger | undefined
  private readonly origin: MessageOrigin
  private readonly output: OutputStream
  private readonly options: PrintOptions
  /** Where to acknowledge the messages that were printed since the last chunk. */
  private ackSubjects: string[] = []
  /** How many messages the consumer had not delivered yet, as of the last message. */
  private pendingInConsumer = 0
  /**
   * The line about the acknowledgement of the last message, or ''. It is printed before the next
   * message, or at the end, when the server has confirmed all acknowledgements.
   */
  private unprintedAckLine = ''
  /** Set while the last chunk waits for stdout or for its random delay. Receiving then pauses. */
  busy: Promise<void> | undefined

  constructor(
    {connection}: JetStreamApi,
    info: ConsumerInfo,
    output: OutputStream,
    options: PrintOptions,
  ) {
    const {acknowledge, printing} = options
    this.writer = openWriter(printing, output)
    // A pull consumer sends only the requested messages, so they are acknowledged once written.
    // Those of a push consumer are not acknowledged if the reader of stdout exits and leaves them.
    this.acknowledger =
      acknowledge &&
      new Acknowledger(connection, {kind: acknowledge, acksOnceWritten: !isPush(info.config)})
    this.acknowledger?.prepare(output)
    this.origin = {stream: info.stream_name, consumer: info.name}
    this.output = output
    this.options = options
  }

  message(frame: Frame, delivered: Delivered): void {
    const {acknowledge, quiet, printing} = this.options
    this.printAcknowledgementLine()
    // These commands do not number messages, and match no replies.
    this.writer.message(frame, {number: 0, isReply: false, from: {origin: this.origin, delivered}})
    if (!acknowledge) return
    this.ackSubjects.push(frame.reply)
    this.pendingInConsumer = delivered.pending
    if (!quiet && printing.form === 'text' && !printing.format) {
      this.unprintedAckLine = ACKNOWLEDGEMENT_LINES[acknowledge]
    }
  }

  chunk(): void {
    const {output, acknowledger, options, ackSubjects, pendingInConsumer} = this
    this.ackSubjects = []
    // Undefined if the operating system has accepted the output at once.
    const printed = output.taken()
    const readyToAcknowledge = options.delay
      ? this.waitAndNoteRandomDelay(printed, options.delay)
      : printed
    acknowledger?.sendWhenRead({
      replies: ackSubjects,
      written: readyToAcknowledge,
      outputEnd: output.position,
      pending: pendingInConsumer,
    })
    this.busy = readyToAcknowledge

    // A later chunk may have replaced `busy` meanwhile.
    const resume = () => {
      if (this.busy === readyToAcknowledge) this.busy = undefined
    }

    // If the output fails, `busy` keeps the rejection, which ends the receiving.
    readyToAcknowledge?.then(resume, () => {})
  }

  /** Waits for a random time after the messages were printed, and adds it to `unprintedAckLine`. */
  private async waitAndNoteRandomDelay(
    printed: Promise<void> | undefined,
    maximum: number,
  ): Promise<void> {
    const time = Math.random() * maximum
    if (this.unprintedAckLine) this.unprintedAckLine += ` after ${goDuration(time)} delay`
    await printed
    await delay(time)
  }

  private printAcknowledgementLine(): void {
    if (this.unprintedAckLine) this.output.writeText(`${this.unprintedAckLine}\n\n`)
    this.unprintedAckLine = ''
  }

  /**
   * Resolves when `receiving` is done, and the server has confirmed any acknowledgements.
   *
   * @throws as Acknowledger.finish
   */
  async finish(receiving: Promise<void>): Promise<void> {
    const {acknowledger, options} = this
    const {timeout, reporter} = options
    if (!acknowledger) {
      await receiving
      return
    }

    await acknowledger.finish(receiving, {
      timeout: () => timeout,
      confirmed: () => this.printAcknowledgementLine(),
      reporter,
    })
  }
}

/**
 * Receives, prints and acknowledges messages of a consumer.
 *
 * @throws as Pull.run, Push.run and Printer.finish
 */
export async function printMessages(
  api: JetStreamApi,
  info: ConsumerInfo,
  output: OutputStream,
  options: PrintOptions,
): Promise<void> {
  const printer = new Printer(api, info, output, options)
  const source = isPush(info.config)
    ? new Push(api, info, printer, options)
    : new Pull(api, info, printer, {...options, batch: options.delay ? 1 : undefined})
  await printer.finish(source.run())
  options.printing.decoder?.finish()
}
