import {once} from 'node:events'
import type {Msg, NatsConnection} from '@nats-io/nats-core'
import {deferredRejection} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {outputBusy} from '#core/os/pipe-queue.ts'
import {flush} from '#core/output/stdout.ts'
import {pauseReading, resumeReading} from '#core/wire/tap.ts'
import {type LoginRecord, renderLogin} from './login.ts'

type Listener = {subject: string; queue?: string; receive(message: Msg): void}

/** The base of the commands that run as the user of a callout service. */
export abstract class CalloutCommand extends NatsCommand<LoginRecord> {
  private readonly failure = deferredRejection()
  private connection: NatsConnection | undefined

  /** Subscribes until the command is interrupted. */
  protected async listen(
    listeners: Listener[],
    notice: string,
    onConnected?: (connection: NatsConnection) => void,
  ): Promise<void> {
    const {interrupt} = this
    const {failed, fail} = this.failure
    const connection = await this.connect()
    this.connection = connection
    onConnected?.(connection)
    for (const {subject, queue, receive} of listeners) {
      connection.subscribe(subject, {
        queue,
        callback: (error, message) => (error ? fail(error) : receive(message)),
      })
    }

    await Promise.race([connection.flush(), failed])
    this.inform(notice)
    if (!interrupt.aborted) await Promise.race([once(interrupt, 'abort'), failed])
  }

  protected report(login: LoginRecord): void {
    try {
      this.log(() => renderLogin(login))
      this.emit(login)
      flush()
    } catch (error) {
      this.failure.fail(error)
    }

    const {connection} = this
    const busy = outputBusy()
    if (!busy || !connection) return
    pauseReading(connection)
    void busy.then(() => resumeReading(connection))
  }
}
