import type {Codecs} from '#core/codecs/codecs.ts'
import type {Connections} from '#core/connection/connections.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {Interruption} from '#core/os/signals.ts'
import type {Reporter} from '#core/output/reporter.ts'

/** The members of NatsCommand that subscribing uses. */
export type SubscribeEnvironment = {
  connections: Connections
  jetstream: () => Promise<JetStreamApi>
  codecs: Codecs
  interrupt: AbortSignal
  interruption: Interruption
  reporter: Reporter
}
