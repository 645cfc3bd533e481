import {waitAtMost} from '#core/base/timer.ts'
import {isIpAddress} from './server.ts'

/** The addresses of a host, with the errors of `node:dns`. IPv4 and IPv6 alternate (RFC 8305). */
export async function resolveWithBun(host: string): Promise<string[]> {
  if (isIpAddress(host)) return [host]

  const found = await Bun.dns.lookup(host, {backend: 'system'}).catch((error) => {
    throw Object.assign(new Error(error.message), {code: error.code?.replace(/^DNS_/, '')})
  })
  const first = found.filter(({family}) => family === found[0]!.family)
  const other = found.filter((entry) => !first.includes(entry))
  const alternating = found.flatMap((_, i) => [first[i]?.address ?? [], other[i]?.address ?? []])
  return [...new Set(alternating.flat())]
}

type Attempt = {
  connect(address: string): Promise<void>
  /** Gives up the current attempt. */
  cancel(): void
  /** Milliseconds for each address but the last. */
  timeout: number
}

/**
 * Tries one address after the other, as `node:net` does.
 *
 * @throws the first error, if all fail
 */
export async function tryAddresses(addresses: string[], attempt: Attempt): Promise<void> {
  const errors: unknown[] = []
  for (const address of addresses) {
    const connecting = attempt.connect(address).then(() => true)
    const isLast = address === addresses.at(-1)
    try {
      if (await (isLast ? connecting : waitAtMost(attempt.timeout, connecting))) return
      attempt.cancel()
    } catch (error) {
      errors.push(error)
    }
  }
  throw errors[0]
}
