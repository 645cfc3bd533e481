import {lookup} from 'node:dns/promises'
import {deferredRejection} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {maxOfList, minOfList} from '#core/base/integers.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {formatUrl, isIpAddress, type Server} from '#core/wire/server.ts'
import {closeConnection, openConnection} from './connect.ts'
import {flushWithin} from './flush.ts'
import {findProxy} from './settings/proxy.ts'
import type {Settings} from './settings/settings.ts'

/** Round trip times in nanoseconds; `rtt` is the mean. */
export type RoundTrips = {rtt: number; min: number; max: number; stddev: number; iterations: number}

/** The result for one address, with the names of the Go client. */
export type AddressResult = {time: string; address: string} & (
  | ({url: string} & RoundTrips)
  | {error: string}
)

/**
 * Returns the server for each address of its host. With a proxy, or if the name cannot be resolved,
 * only the server itself.
 */
export async function resolveAddresses(server: Server, settings: Settings): Promise<Server[]> {
  if (isIpAddress(server.host) || findProxy(settings)) return [server]
  const found = await ifSuccessful(lookup(server.host, {all: true}), [])
  return found.length > 0 ? found.map(({address}) => ({...server, address})) : [server]
}

export async function measureRoundTrips(
  server: Server,
  settings: Settings,
  iterations: number,
  reporter: Reporter,
): Promise<RoundTrips> {
  const only = {...settings, server: {...settings.server, value: [server]}}
  const {failed: lost, fail: lose} = deferredRejection()

  const connection = await openConnection(only, {reporter, lost: lose}, {onlyGiven: true})
  const measure = async () => {
    // The first round trip is slower: code runs for the first time, and TCP windows are small.
    await flushWithin(connection, settings.timeout.value)
    const samples: number[] = []
    while (samples.length < iterations) {
      const started = performance.now()
      await flushWithin(connection, settings.timeout.value)
      samples.push((performance.now() - started) * 1e6)
    }

    return statistics(samples)
  }

  try {
    return await Promise.race([lost, measure()])
  } finally {
    await closeConnection(connection)
  }
}

/** @param samples in nanoseconds, at least one */
export function statistics(samples: number[]): RoundTrips {
  const mean = samples.reduce((sum, sample) => sum + sample, 0) / samples.length
  const variance = samples.reduce((sum, sample) => sum + (sample - mean) ** 2, 0) / samples.length
  return {
    rtt: Math.round(mean),
    min: Math.round(minOfList(samples)),
    max: Math.round(maxOfList(samples)),
    stddev: Math.round(Math.sqrt(variance)),
    iterations: samples.length,
  }
}

/** The URL of a server from `resolveAddresses`. */
export const addressUrl = (server: Server): string =>
  formatUrl({...server, host: server.address ?? server.host})
