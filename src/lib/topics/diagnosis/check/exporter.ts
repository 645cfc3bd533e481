import {once} from 'node:events'
import {createServer, type IncomingMessage, type Server, type ServerResponse} from 'node:http'
import {createServer as createSecureServer, type Server as SecureServer} from 'node:https'
import type {AddressInfo} from 'node:net'
import {describeError} from '../../../core/base/errors.ts'
import {readNamedBytes} from '../../../core/os/files.ts'
import {counted} from '../../../core/output/human.ts'
import type {CheckJob} from './config-file.ts'
import {type MetricSample, renderMetrics} from './prometheus.ts'
import type {CheckFormat} from './render.ts'
import {renderSummaryAs} from './render-text.ts'
import {type CheckResult, runAll} from './run.ts'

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
  log: (text: string) => void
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
  log,
}: ExporterOptions) {
  let jobs = await load()
  let running: Promise<{results: CheckResult[]; duration: number}> | undefined
  let scrapes = 0
  let failures = 0
  let isCurrent = true

  const scrape = async () => {
    const started = performance.now()
    const results = await runAll(jobs)
    scrapes++
    failures += results.filter(({isReached}) => !isReached).length
    return {results, duration: performance.now() - started}
  }

  const run = () => {
    running ??= scrape().finally(() => {
      running = undefined
    })
    return running
  }

  const metrics = async () => {
    const {results, duration} = await run()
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

  const answer = async ({method, url = ''}: IncomingMessage, response: ServerResponse) => {
    const [path] = url.split('?')
    const send = (code: number, text: string, type = 'text/plain; charset=utf-8') =>
      response.writeHead(code, {'content-type': type}).end(method === 'HEAD' ? '' : `${text}\n`)

    try {
      if (method !== 'GET' && method !== 'HEAD') {
        send(405, 'only GET is supported')
      } else if (path === '/metrics') {
        send(200, await metrics(), 'text/plain; version=0.0.4; charset=utf-8')
      } else if (path === '/') {
        send(200, `${await renderSummaryAs((await run()).results, namespace)[format]()}`)
      } else {
        send(404, 'use /metrics for Prometheus, or / for text')
      }
    } catch (error) {
      const {message} = describeError(error)
      log(message)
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
        log(`Reloaded the configuration: ${counted(jobs.length, 'check')}`)
      } catch (error) {
        isCurrent = false
        log(`Keeping the previous configuration: ${describeError(error).message}`)
      }
    },

    async stop() {
      server.close()
      server.closeAllConnections()
      await running?.catch(() => {})
    },
  }
}

const readTls = ({key, cert}: {key: string; cert: string}) => ({
  key: readNamedBytes(key),
  cert: readNamedBytes(cert),
})
