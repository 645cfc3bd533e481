// What the connected server says about itself is a guess, which must not become a refusal. A leaf
// node can pass requests on to a cluster, and a single server can have the name of a cluster.

import {ifSuccessful} from '#core/base/if-successful.ts'
import type {JetStreamApi} from './api.ts'
import {ifFound} from './api-error.ts'

/** False if other servers than the connected one may respond, as in another domain. */
export function seemsClustered({ownServer: server, seemsOnLeaf}: JetStreamApi): boolean {
  // With `no_advertise`, a cluster announces no servers.
  return Boolean(server?.connect_urls?.length || server?.cluster) && !seemsOnLeaf
}

export const seemsSingle = (api: JetStreamApi): boolean =>
  api.ownServer !== undefined && !seemsClustered(api)

/** Whether the API responds as a cluster; undefined if the user may not ask. */
export async function probeCluster(api: JetStreamApi): Promise<boolean | undefined> {
  if (api.ownServer?.connect_urls?.length) return true
  // A cluster lists no consumers for a missing stream, and a single server reports an error.
  const listing = ifFound(api.asOptional.request('CONSUMER.LIST.nats-cluster-probe'))
  return ifSuccessful(listing.then((list) => list !== undefined))
}
