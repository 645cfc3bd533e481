import type {NatsConnection} from '@nats-io/nats-core'
import type {Settings} from '#core/connection/settings/settings.ts'
import {formatAddress, formatUrl, hostAndPort, type Server} from '#core/wire/server.ts'

/**
 * The order in which a client tries the servers: its own, then the others. If a server is down, its
 * clients are spread evenly over the others.
 *
 * @param client from 0
 */
export function orderForClient(servers: Server[], client: number): Server[] {
  const own = client % servers.length
  const others = [...servers.slice(own + 1), ...servers.slice(0, own)]
  const turn = Math.floor(client / servers.length) % Math.max(1, others.length)
  return [servers[own]!, ...others.slice(turn), ...others.slice(0, turn)]
}

/**
 * Reduces the servers in the settings to the one that the connection has chosen, so that the
 * clients of a benchmark use the same one.
 */
export function keepConnectedServer(settings: Settings, connection: NatsConnection): Settings {
  const {server} = settings
  const found = server.value.find((one) => formatAddress(one) === connection.getServer())
  return found ? {...settings, server: {...server, value: [found]}} : settings
}

/** The URL of the server that a connection uses now, without credentials. */
export function getConnectedUrl(connection: NatsConnection, {server}: Settings): string {
  const address = connection.getServer()
  const given = server.value.find((one) => formatAddress(one) === address)
  return formatUrl(given ?? {...server.value[0]!, ...hostAndPort(address)})
}
