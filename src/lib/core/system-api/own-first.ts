import type {NatsConnection} from '@nats-io/nats-core'
import {describeError, ExitCode} from '#core/base/errors.ts'
import type {Connections} from '#core/connection/connections.ts'
import type {Setting} from '#core/connection/settings/settings.ts'
import type {ServerResponse} from './answer.ts'
import {LiveServers} from './live.ts'
import {namesAccount, type RequestOutcome, type ServerQuestion, type Servers} from './servers.ts'

/** Servers answer these requests to any user, with the data of its own account. */
const isForAnyUser = (question: ServerQuestion): boolean =>
  ['CONNZ', 'STATZ'].includes(question.kind) && !namesAccount(question)

/** Asks as the user of the context NAME, and as that of NAME-sys once the first is refused. */
export class OwnFirstServers implements Servers {
  private readonly connections: Connections
  private readonly timeout: Setting<number>
  private readonly live = new Map<NatsConnection, LiveServers>()

  constructor(connections: Connections, timeout: Setting<number>) {
    this.connections = connections
    this.timeout = timeout
  }

  async ask(
    question: ServerQuestion,
    read: (answer: ServerResponse) => void,
  ): Promise<RequestOutcome> {
    const {connections} = this
    const isOwn = isForAnyUser(question) && !connections.hasSystemConnection
    const connecting = isOwn ? connections.connect() : connections.connectSystem()
    let isAnswered = false

    try {
      return await this.over(await connecting).ask(question, (answer) => {
        isAnswered = true
        read(answer)
      })
    } catch (error) {
      if (isAnswered || describeError(error).exitCode !== ExitCode.Auth) throw error
      const system = await connections.switchToSystemContext()
      if (system === (await connecting.catch(() => undefined))) throw error
      return this.over(system).ask(question, read)
    }
  }

  private over(connection: NatsConnection): LiveServers {
    const servers = this.live.get(connection) ?? LiveServers.forCommand(connection, this.timeout)
    this.live.set(connection, servers)
    return servers
  }
}
