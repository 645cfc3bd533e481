import {once} from 'node:events'
import {createServer, type IncomingMessage, type Server, type ServerResponse} from 'node:http'
import {createServer as createSecureServer, type Server as SecureServer} from 'node:https'
import type {AddressInfo} from 'node:net'
import {describeError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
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

/** Runs the checks on demand, and counts the runs. Simultaneous requests share one run. */
class Scraper {
  private jobs: CheckJob[]
  private running: Scrape | undefined
  private scrapes = 0
  /** How often an object could not be checked, in all finished scrapes together. */
  private failures = 0
  private hasReloadFailed = false

  constructor(jobs: CheckJob[]) {
    this.jobs = jobs
  }

  /** A scrape that is running keeps its checks. */
  replaceJobs(jobs: CheckJob[]): void {
    this.jobs = jobs
    this.hasReloadFailed = false
  }

  recordFailedReload(): void {
    this.hasReloadFailed = true
  }

  /**
   * Starts a scrape, or joins the one that is running.
   *
   * @param timeLimit milliseconds after which the remaining checks are reported as unfinished
   */
  async scrape(timeLimit?: number): Promise<{results: CheckResult[]; duration: number}> {
    this.running ??= this.start()
    const {jobs, results, done, started} = this.running
    await (timeLimit ? waitAtMost(timeLimit, done) : done)

    const duration = performance.now() - started
    return {results: jobs.map((job, i) => results[i] ?? toUnfinished(job, duration)), duration}
  }

  async waitUntilIdle(): Promise<void> {
    if (this.running) await ifSuccessful(this.running.done)
  }

  /** @param duration of the scrape, in milliseconds */
  listExporterMetrics(duration: number): MetricSample[] {
    return [
      {
        name: 'exporter_scrape_duration_seconds',
        value: duration / 1000,
        help: 'Time that all checks took together',
      },
      {
        name: 'exporter_scrapes_total',
        value: this.scrapes,
        help: 'How often the checks were run',
        isCounter: true,
      },
      {
        name: 'exporter_failures_total',
        value: this.failures,
        help: 'Checks that could not look',
        isCounter: true,
      },
      {
        name: 'exporter_config_current',
        value: this.hasReloadFailed ? 0 : 1,
        help: 'Whether the last reload succeeded',
      },
    ]
  }

  private start(): Scrape {
    const {jobs} = this
    const results: CheckResult[] = []
    const done = runAll(jobs, undefined, results).finally(() => {
      this.running = undefined
      this.failures += results.filter(({isReached}) => !isReached).length
    })
    this.scrapes++
    return {jobs, results, done, started: performance.now()}
  }
}

async function answerRequest(
  request: IncomingMessage,
  response: ServerResponse,
  scraper: Scraper,
  {namespace, format, reporter}: ExporterOptions,
): Promise<void> {
  const {method, url = ''} = request
  const [path] = url.split('?')
  const send = (code: number, text: string, type = 'text/plain; charset=utf-8') =>
    response.writeHead(code, {'content-type': type}).end(method === 'HEAD' ? '' : `${text}\n`)

  try {
    if (method !== 'GET' && method !== 'HEAD') {
      send(405, 'only GET is supported')
    } else if (path === '/metrics') {
      const {results, duration} = await scraper.scrape(readTimeLimit(request))
      const metrics = await renderMetrics(results, namespace, scraper.listExporterMetrics(duration))
      send(200, metrics, 'text/plain; version=0.0.4; charset=utf-8')
    } else if (path === '/') {
      const {results} = await scraper.scrape(readTimeLimit(request))
      send(200, `${await renderSummaryAs(results, namespace)[format]()}`)
    } else {
      send(404, 'use /metrics for Prometheus, or / for text')
    }
  } catch (error) {
    const {message} = describeError(error)
    reporter.inform(message)
    send(500, message)
  }
}

/**
 * Starts a web server that runs the checks for each request of Prometheus.
 *
 * @returns its URL; `reload` reads the checks and the certificate again, and keeps the previous
 *   ones after an error
 */
export async function startExporter(options: ExporterOptions) {
  const {port, host, tls, load, reporter} = options
  const scraper = new Scraper(await load())

  const server: Server | SecureServer = tls ? createSecureServer(readTls(tls)) : createServer()
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    void answerRequest(request, response, scraper, options)
  })
  server.listen({port, host})
  await once(server, 'listening')

  const bound = server.address() as AddressInfo
  const name = host || bound.address
  return {
    url: `${tls ? 'https' : 'http'}://${name.includes(':') ? `[${name}]` : name}:${bound.port}/metrics`,

    async reload() {
      try {
        const jobs = await load()
        if (tls) (server as SecureServer).setSecureContext(readTls(tls))
        scraper.replaceJobs(jobs)
        reporter.inform(`Reloaded the configuration: ${counted(jobs.length, 'check')}`)
      } catch (error) {
        scraper.recordFailedReload()
        reporter.inform(`Keeping the previous configuration: ${describeError(error).message}`)
      }
    },

    async stop() {
      server.close()
      server.closeAllConnections()
      await scraper.waitUntilIdle()
    },
  }
}

const readTls = ({key, cert}: {key: string; cert: string}) => ({
  key: readNamedBytes(key),
  cert: readNamedBytes(cert),
})
