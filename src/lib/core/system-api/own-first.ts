// A context NAME can have a partner NAME-sys with a login to the system account, and `server run`
// has such a second login too. `connectSystem` chooses a connection for requests to all servers,
// which can still be the user's own. `connectWithSecondLogin` always uses the second login.

import type {NatsConnection} from '@nats-io/nats-core'
import {describeError, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Connections} from '#core/connection/connections.ts'
import type {Setting} from '#core/connection/settings/settings.ts'
import {namesAccount} from './account-id.ts'
import type {ServerResponse} from './answer.ts'
import {LiveServers} from './live.ts'
import type {RequestOutcome, ServerQuestion, Servers} from './servers.ts'

/** Servers answer these requests to any user, with the data of its own account. */
const isForAnyUser = (question: ServerQuestion): boolean =>
  ['CONNZ', 'STATZ'].includes(question.kind) && !namesAccount(question)

/**
 * Asks as the user if servers answer the question to any user, and otherwise through
 * `connectSystem`. After a refusal, it asks again with the second login.
 */
export class OwnFirstServers implements Servers {
  private readonly connections: Connections
  private readonly timeout: Setting<number>
  private readonly serversByConnection = new Map<NatsConnection, LiveServers>()

  constructor(connections: Connections, timeout: Setting<number>) {
    this.connections = connections
    this.timeout = timeout
  }

  async ask(
    question: ServerQuestion,
    read: (answer: ServerResponse) => void,
  ): Promise<RequestOutcome> {
    const {connections} = this
    // After one question has needed the system account, all later ones use it too.
    const asksAsOwnUser = isForAnyUser(question) && !connections.hasSystemConnection
    const connecting = asksAsOwnUser ? connections.connect() : connections.connectSystem()
    let isAnswered = false

    try {
      return await this.serversFor(await connecting).ask(question, (answer) => {
        isAnswered = true
        read(answer)
      })
    } catch (error) {
      if (isAnswered || describeError(error).exitCode !== ExitCode.Auth) throw error
      const system = await connections.connectWithSecondLogin()
      // If the refused connection already had the second login, there is nothing else to try.
      if (system === (await ifSuccessful(connecting))) throw error
      return this.serversFor(system).ask(question, read)
    }
  }

  private serversFor(connection: NatsConnection): LiveServers {
    return this.serversByConnection.getOrInsertComputed(connection, () =>
      LiveServers.forCommand(connection, this.timeout),
    )
  }
}
