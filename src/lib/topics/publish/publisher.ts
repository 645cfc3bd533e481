import type {NatsConnection} from '@nats-io/nats-core'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {delay} from '#core/base/timer.ts'
import {flushWithin, RECONNECT_HINT, waitForConnection} from '#core/connection/flush.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {Composer, NumberedOutgoing} from '#core/message/composer.ts'
import {createHeaderBlock, type Outgoing} from '#core/message/outgoing.ts'
import {openStdin} from '#core/message/stdin.ts'
import {counted} from '#core/output/human.ts'
import {flood, frame} from '#core/wire/flood.ts'
import {encodedHeaders, isConnected} from '#core/wire/internals.ts'
import {createPacer, hasPauses, type Pacing} from './flags.ts'

type PublisherOptions = {
  reply?: string
  /** Maximum times for a confirmation and for a reconnect, in milliseconds. */
  timeout: number
  reconnectTimeout: number
  signal: AbortSignal
  /** Called when the connection breaks, with the number of messages that may be lost. */
  onLost: (messages: number) => void
  onConfirmed?: (message: Outgoing) => void
}

/** At either of these limits, publishing waits until the server has confirmed the messages. */
const MAX_UNCONFIRMED_BYTES = 1024 * 1024
const MAX_UNCONFIRMED_MESSAGES = 8192

type PublishAllOptions = Pacing & {
  count: number
  /** Whether it is one body with so many copies that only a summary is printed. */
  isBulk: boolean
  progress?: {update(done: number): void}
  /** Throws for a message that must not be sent. */
  check?(message: Outgoing): void
}

/**
 * Publishes messages, and counts those that the server confirmed by answering a PING after them.
 */
export class Publisher {
  /** Confirmed messages, and the size of their bodies. */
  messages = 0
  bytes = 0
  /** Messages that were in flight when the connection broke. */
  possiblyLost = 0
  private readonly nc: NatsConnection
  private readonly options: PublisherOptions
  private unconfirmed: Outgoing[] = []
  private unconfirmedBytes = 0

  constructor(nc: NatsConnection, options: PublisherOptions) {
    this.nc = nc
    this.options = options
  }

  /** Maximum size of a message with its headers. */
  private get maxPayload(): number {
    return getServerInfo(this.nc).max_payload
  }

  /** Publishes all messages, and waits until they are confirmed. */
  async publishAll(composer: Composer, options: PublishAllOptions): Promise<void> {
    const {count, sleep, jitter, isBulk} = options
    const {signal} = this.options
    const isIdenticalAndUnpaused = isBulk && composer.isConstant && !sleep && !jitter
    try {
      if (isIdenticalAndUnpaused) {
        await this.publishIdenticalCopies(composer, options)
      } else {
        await this.publishEach(composer, options)
      }
    } catch (error) {
      // The messages before the error still count if the server confirms them.
      await ifSuccessful(this.confirmSent())
      if (!signal.aborted) throw error
    }

    // An interrupt is the normal end of --count=-1.
    if (count !== Infinity || this.messages === 0) signal.throwIfAborted()
    if (this.possiblyLost > 0) {
      const exitCode = this.messages > 0 ? ExitCode.Partial : ExitCode.Unreachable
      throw new CliError(`${counted(this.possiblyLost, 'message')} may not have arrived`, {
        exitCode,
      })
    }
  }

  private async publishEach(composer: Composer, options: PublishAllOptions): Promise<void> {
    const {count, isBulk, progress} = options
    const {signal} = this.options
    // Messages that are not confirmed one by one leave together, in one write of nats.js.
    const confirmsEach = hasPauses(options) || (!isBulk && !composer.fromStdin)
    const getDelay = createPacer(options)

    for await (const bodies of composer.readBodies(() => openStdin(signal), this.maxPayload)) {
      for (const message of composer.createMessages(bodies, count)) {
        signal.throwIfAborted()
        options.check?.(message)
        const wait = getDelay(message)
        if (wait > 0) await this.confirmAndPause(wait)
        if (!isConnected(this.nc)) await this.waitForReconnect()

        this.publish(message, composer)
        if (confirmsEach || this.hasTooMuchUnconfirmed) await this.confirmSent()
        progress?.update(this.messages)
      }
      await this.confirmSent()
    }
  }

  private get hasTooMuchUnconfirmed(): boolean {
    return (
      this.unconfirmedBytes >= MAX_UNCONFIRMED_BYTES ||
      this.unconfirmed.length >= MAX_UNCONFIRMED_MESSAGES
    )
  }

  private async confirmAndPause(ms: number): Promise<void> {
    await this.confirmSent()
    await delay(ms, this.options.signal)
  }

  private publish(message: NumberedOutgoing, composer: Composer): void {
    let headerBlock: Buffer | undefined
    try {
      headerBlock = createHeaderBlock(message, this.maxPayload)
    } catch (error) {
      throw composer.withPosition(error, message.number)
    }

    this.nc.publish(message.subject, message.data, {
      headers: encodedHeaders(headerBlock),
      reply: this.options.reply,
    })
    this.unconfirmed.push(message)
    this.unconfirmedBytes += message.data.length
  }

  /**
   * Waits until the server has confirmed everything, and counts it. If the connection breaks, the
   * messages count as possibly lost.
   *
   * @throws PermissionViolationError; CliError without a response in time
   */
  private async confirmSent(): Promise<void> {
    if (this.unconfirmed.length === 0) return

    const sent = this.unconfirmed
    const sentBytes = this.unconfirmedBytes
    this.unconfirmed = []
    this.unconfirmedBytes = 0

    try {
      await flushWithin(this.nc, this.options.timeout)
    } catch (error) {
      if ((error as CliError).exitCode !== ExitCode.Unreachable) throw error
      // They are not sent again, because the server may have them.
      this.possiblyLost += sent.length
      this.options.onLost(sent.length)
      return this.waitForReconnect()
    }

    this.messages += sent.length
    this.bytes += sentBytes
    if (this.options.onConfirmed) for (const message of sent) this.options.onConfirmed(message)
  }

  /** @throws CliError (5) after the timeout */
  private async waitForReconnect(): Promise<void> {
    const {reconnectTimeout, signal} = this.options
    if (await waitForConnection(this.nc, reconnectTimeout, signal)) return

    throw new CliError('the connection was lost before the server answered', {
      exitCode: ExitCode.Unreachable,
      hint: RECONNECT_HINT,
    })
  }

  /** Sends the same message `count` times, as fast as possible. */
  private async publishIdenticalCopies(
    composer: Composer,
    {count, progress}: PublishAllOptions,
  ): Promise<void> {
    // The body is that of the command line, not of stdin, and the first copy stands for all.
    const message = composer.createMessage(undefined, 1)
    const {signal, timeout} = this.options
    const {subject, data} = message
    const headers = createHeaderBlock(message, this.maxPayload)
    const operation = frame({subject, reply: this.options.reply, headers, data})
    await flood(this.nc, operation, count, {
      signal,
      confirm: () => flushWithin(this.nc, timeout),
      progress: (confirmed) => {
        this.messages = confirmed
        this.bytes = confirmed * data.length
        progress?.update(confirmed)
      },
    })
  }
}
