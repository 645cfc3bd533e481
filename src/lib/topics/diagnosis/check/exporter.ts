import {once} from 'node:events'
import {createServer, type IncomingMessage, type Server, type ServerResponse} from 'node:http'
import {createServer as createSecureServer, type Server as SecureServer} from 'node:https'
import type {AddressInfo} from 'node:net'
import {describeError} from '#core/base/errors.ts'
import {MAX_TIMER_MS, waitAtMost} from '#core/base/timer.ts'
import {readNamedBytes} from '#core/os/files.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {CheckJob} from './config-file.ts'
import {type MetricSample, renderMetrics} from './prometheus.ts'
import type {CheckFormat} from './render.ts'
import {renderSummaryAs} from './render-text.ts'
import {type CheckResult, runAll, toUnfinished} from './run.ts'

type ExporterOptions = {
  port: number
  /** The address to listen on (default: all). */
  host?: string
  /** Files with the key and the certificate for HTTPS. */
  tls?: {key: string; cert: string}
  namespace?: string
  format: CheckFormat
  /**
   * Reads the checks.
   *
   * @throws CliError for an invalid file
   */
  load: () => Promise<CheckJob[]>
  reporter: Reporter
}

/** One run of all checks. `results` has gaps until it is done. */
type Scrape = {jobs: CheckJob[]; results: CheckResult[]; done: Promise<unknown>; started: number}

/** The part of the timeout of a scrape that is left for the answer, at most a second. */
const RESERVE = {share: 0.2, most: 1000}

/** The milliseconds that checks may take, if Prometheus has sent its timeout. */
function readTimeLimit({headers}: IncomingMessage): number | undefined {
  const timeout = Number(headers['x-prometheus-scrape-timeout-seconds']) * 1000
  if (!(timeout > 0 && timeout < MAX_TIMER_MS)) return undefined
  return timeout - Math.min(RESERVE.most, RESERVE.share * timeout)
}

/**
 * Starts a web server that runs the checks for each request of Prometheus. Simultaneous requests
 * share the results.
 *
 * @returns its URL; `reload` reads the checks and the certificate again, and keeps the previous
 *   ones after an error
 */
export async function startExporter({
  port,
  host,
  tls,
  namespace,
  format,
  load,
  reporter,
}: ExporterOptions) {
  let jobs = await load()
  let running: Scrape | undefined
  let scrapes = 0
  let failures = 0
  let isCurrent = true

  const start = (): Scrape => {
    const results: CheckResult[] = []
    const done = runAll(jobs, undefined, results).finally(() => {
      running = undefined
      failures += results.filter(({isReached}) => !isReached).length
    })
    scrapes++
    return {jobs, results, done, started: performance.now()}
  }

  const run = async (request: IncomingMessage) => {
    running ??= start()
    const {jobs, results, done, started} = running
    const limit = readTimeLimit(request)
    await (limit ? waitAtMost(limit, done) : done)

    const duration = performance.now() - started
    return {results: jobs.map((job, i) => results[i] ?? toUnfinished(job, duration)), duration}
  }

  const metrics = async (request: IncomingMessage) => {
    const {results, duration} = await run(request)
    const own: MetricSample[] = [
      {
        name: 'exporter_scrape_duration_seconds',
        value: duration / 1000,
        help: 'Time that all checks took together',
      },
      {
        name: 'exporter_scrapes_total',
        value: scrapes,
        help: 'How often the checks were run',
        isCounter: true,
      },
      {
        name: 'exporter_failures_total',
        value: failures,
        help: 'Checks that could not look',
        isCounter: true,
      },
      {
        name: 'exporter_config_current',
        value: isCurrent ? 1 : 0,
        help: 'Whether the last reload succeeded',
      },
    ]
    return renderMetrics(results, namespace, own)
  }

  const answer = async (request: IncomingMessage, response: ServerResponse) => {
    const {method, url = ''} = request
    const [path] = url.split('?')
    const send = (code: number, text: string, type = 'text/plain; charset=utf-8') =>
      response.writeHead(code, {'content-type': type}).end(method === 'HEAD' ? '' : `${text}\n`)

    try {
      if (method !== 'GET' && method !== 'HEAD') {
        send(405, 'only GET is supported')
      } else if (path === '/metrics') {
        send(200, await metrics(request), 'text/plain; version=0.0.4; charset=utf-8')
      } else if (path === '/') {
        send(200, `${await renderSummaryAs((await run(request)).results, namespace)[format]()}`)
      } else {
        send(404, 'use /metrics for Prometheus, or / for text')
      }
    } catch (error) {
      const {message} = describeError(error)
      reporter.inform(message)
      send(500, message)
    }
  }

  const server: Server | SecureServer = tls ? createSecureServer(readTls(tls)) : createServer()
  server.on(
    'request',
    (request: IncomingMessage, response: ServerResponse) => void answer(request, response),
  )
  server.listen({port, host})
  await once(server, 'listening')

  const name = host?.includes(':') ? `[${host}]` : (host ?? 'localhost')
  return {
    url: `${tls ? 'https' : 'http'}://${name}:${(server.address() as AddressInfo).port}/metrics`,

    async reload() {
      try {
        const loaded = await load()
        const files = tls && readTls(tls)
        if (files) (server as SecureServer).setSecureContext(files)
        jobs = loaded
        isCurrent = true
        reporter.inform(`Reloaded the configuration: ${counted(jobs.length, 'check')}`)
      } catch (error) {
        isCurrent = false
        reporter.inform(`Keeping the previous configuration: ${describeError(error).message}`)
      }
    },

    async stop() {
      server.close()
      server.closeAllConnections()
      await running?.done.catch(() => {})
    },
  }
}

const readTls = ({key, cert}: {key: string; cert: string}) => ({
  key: readNamedBytes(key),
  cert: readNamedBytes(cert),
})
