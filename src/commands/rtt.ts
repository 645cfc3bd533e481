import {CliError, describeError, ExitCode, UsageError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {
  type AddressResult,
  addressUrl,
  measureRoundTrips,
  resolveAddresses,
} from '#core/connection/rtt.ts'
import type {Settings} from '#core/connection/settings/settings.ts'
import {countArg, examples} from '#core/flags/flags.ts'
import {duration} from '#core/output/human.ts'
import {formatUrl, type Server} from '#core/wire/server.ts'

/** Scripts search for this text. */
const FAILURE_PREFIX = 'Failed to compute rtt for'

export default class Rtt extends NatsCommand {
  readonly impact = 'reads'
  static override summary = 'Measure round-trip time to the servers'
  static override description =
    'Connects to each address and shows the average round trip. Fails if no server responds; exit code 9 means that some did not.'
  static override examples = examples('', '100 --server n1.example.net,n2.example.net --json')
  static override args = {iterations: countArg({description: 'Round trips to measure', default: 5})}

  private firstFailure?: unknown

  /** `rtt` is the mean of all iterations. */
  async run() {
    const {args} = await this.parse(Rtt)
    const {iterations} = args
    if (iterations < 1) throw new UsageError('ITERATIONS must be at least 1')

    const settings = await this.settings()

    // A server's host name can resolve to several addresses. Each one is measured.
    const servers = settings.server.value
    const result: {url: string; results: AddressResult[]}[] = []
    for (const server of servers) {
      const results: AddressResult[] = []
      const addresses = await resolveAddresses(server, settings)
      for (const address of addresses) {
        const measured = await this.measure(address, settings, iterations)
        results.push(measured)
        if (results.length === 1) this.log(`${formatUrl(server)}:\n`)
        // With a single address, the error at the end of the command has the cause.
        this.report(measured, iterations, servers.length * addresses.length > 1)
        if (results.length === addresses.length) this.log()
      }

      result.push({url: formatUrl(server), results})
    }

    const failedServers = result.filter(({results}) =>
      results.every((measured) => 'error' in measured),
    )
    if (failedServers.length === 0) return result

    if (failedServers.length < servers.length) {
      const message = `${failedServers.length} of ${servers.length} servers did not respond`
      throw new CliError(message, {exitCode: ExitCode.Partial, result})
    }

    const {message, exitCode, hint} = describeError(this.firstFailure)
    const failure =
      servers.length > 1
        ? 'no server responded'
        : `${FAILURE_PREFIX} ${formatUrl(servers[0]!)}: ${message}`
    throw new CliError(failure, {exitCode, hint, result})
  }

  private async measure(
    server: Server,
    settings: Settings,
    iterations: number,
  ): Promise<AddressResult> {
    const address = addressUrl(server)
    const time = new Date().toISOString()
    try {
      return {
        time,
        address,
        url: address,
        ...(await measureRoundTrips(server, settings, iterations, this.reporter)),
      }
    } catch (error) {
      if (error instanceof UsageError) throw error
      this.firstFailure ??= error
      return {time, address, error: describeError(error).message}
    }
  }

  private report(result: AddressResult, iterations: number, withCause: boolean): void {
    const {address} = result
    if ('error' in result) {
      this.log(`   ${address}: failed`)
      if (withCause) this.inform(`${FAILURE_PREFIX} ${address}: ${result.error}`)
      return
    }

    const [rtt, min, max, stddev] = [result.rtt, result.min, result.max, result.stddev].map(
      formatNanoseconds,
    )
    this.log(`   ${address}: ${rtt} (min ${min}, max ${max}, stddev ${stddev} of ${iterations})`)
  }
}

const formatNanoseconds = (nanoseconds: number) => duration(nanoseconds / 1e6)
