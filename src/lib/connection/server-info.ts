import type {NatsConnection, ServerInfo} from '@nats-io/nats-core'

/** The INFO message of the connected server. nats.js drops it when the connection is closed. */
export function getServerInfo({info}: NatsConnection): ServerInfo {
  if (!info) throw new Error('the connection is closed')
  return info
}
