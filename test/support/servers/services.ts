import {type Service, type ServiceConfig, type ServiceHandler, Svcm} from '@nats-io/services'
import type {NatsConnection} from '@nats-io/transport-node'

/** Handlers by endpoint: `NAME` or `GROUP.NAME`. */
export type Endpoints = {[path: string]: ServiceHandler}

export const echo: ServiceHandler = (_, request) => void request.respond(request.data)

/** Runs a service with the official library. */
export async function offer(
  nc: NatsConnection,
  config: Partial<ServiceConfig> & {name: string},
  endpoints: Endpoints = {echo},
): Promise<Service> {
  const service = await new Svcm(nc).add({version: '1.0.0', ...config})
  for (const [path, handler] of Object.entries(endpoints)) {
    const [name = '', group = ''] = path.split('.').reverse()
    service.addGroup(group, config.queue).addEndpoint(name, handler)
  }
  await nc.flush()
  return service
}
