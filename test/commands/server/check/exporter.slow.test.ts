import {execFileSync, spawn} from 'node:child_process'
import {copyFileSync, existsSync, readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {get} from 'node:https'
import {join} from 'node:path'
import type {TLSSocket} from 'node:tls'
import {expect, test} from 'vitest'
import {certificateAuthority} from '#support/fixtures/certs.ts'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {startHoldingProxy} from '#support/proxies/hold.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import {findProgram} from '#support/tools/programs.ts'

const server = await startServer({jetstream: true})
const {createStream, storeNumbers} = await connectTo(server.url)
await createStream('ORDERS')
await storeNumbers('orders.new', 3)

const ORDERS = {name: 'orders', kind: 'stream', properties: {stream: 'ORDERS'}}

/** Starts an exporter with these checks. */
async function startExporter(checks: object[], {url = server.url, flags = '', env = {}} = {}) {
  const file = join(temporaryFolder(), 'checks.yaml')
  const configure = (list: object[]) => writeFileSync(file, JSON.stringify({checks: list}))
  configure(checks)
  const words = `server check exporter --config ${file} --port 0 --timeout 2s ${flags}`
  const running = nats.start(words, {env: {NATS_URL: url, ...env}, timeout: 120_000, alone: true})
  await running.waitFor('stdout', /\n/)

  const address = running.stdout().trim()
  const scrape = async () => (await fetch(address)).text()
  return {running, address, scrape, configure, file}
}

/** The value of a metric with a single series, if any. */
const sampleOf = (metrics: string, name: string) => {
  const series = metrics.split('\n').filter((line) => line.startsWith(`nats_server_check_${name}`))
  expect(series.length).toBeLessThanOrEqual(1)
  return series[0] && Number(series[0].split(' ').at(-1))
}

test.each([
  ['', {}, /^127\.0\.0\.1$/],
  ['--host 0.0.0.0', {}, /^0\.0\.0\.0$/],
  ['', {NATS_COMPAT: 'go'}, /^(\[::\]|0\.0\.0\.0)$/],
])('prints the address on which it listens: %s %o', async (flags, env, host) => {
  const {address, running} = await startExporter([ORDERS], {flags, env})
  if (host.test('127.0.0.1')) await running.waitFor('stderr', /^\S+ Listening .* --host 0\.0\.0\.0/)
  expect(new URL(address).hostname).toMatch(host)
})

test('Prometheus scrapes the exporter, and sees a server stop and restart', async ({skip}) => {
  const prometheus = findProgram('prometheus')
  if (!prometheus) return skip('no Prometheus on this machine')

  const target = await startServer({jetstream: true})
  await (await connectTo(target.url)).createStream('ORDERS')
  const {address} = await startExporter([ORDERS, {name: 'js', kind: 'jetstream'}], {
    url: target.url,
  })
  const folder = temporaryFolder()
  const targets = [new URL(address).host]
  const scrape = {scrape_interval: '1s', scrape_timeout: '1s', static_configs: [{targets}]}
  writeFileSync(
    join(folder, 'p.yaml'),
    JSON.stringify({scrape_configs: [{job_name: 'nats', ...scrape}]}),
  )

  const [port] = await freePorts(1)
  const listen = `--web.listen-address=127.0.0.1:${port}`
  const child = spawn(
    prometheus,
    [`--config.file=${join(folder, 'p.yaml')}`, `--storage.tsdb.path=${folder}/data`, listen],
    {
      stdio: 'ignore',
    },
  )
  atEnd(() => void child.kill('SIGKILL'))

  /** Queries the values of a metric by the names of the checks. */
  const query = async (metric: string) => {
    const answer = await fetch(
      `http://127.0.0.1:${port}/api/v1/query?query=nats_server_check_${metric}`,
    ).catch(() => undefined)
    const {data} = ((await answer?.json()) ?? {data: {result: []}}) as {
      data: {result: {metric: {check: string}; value: [number, string]}[]}
    }
    return Object.fromEntries(data.result.map(({metric, value}) => [metric.check, value[1]]))
  }

  const sees = (metric: string, values: object) =>
    expect.poll(() => query(metric), {timeout: 50_000}).toEqual(values)
  await sees('up', {orders: '1', js: '1'})
  await sees('stream_messages', {orders: '0'})
  await target.kill()
  await sees('up', {orders: '0', js: '0'})
  await sees('stream_messages', {})
  await target.restart()
  await sees('up', {orders: '1', js: '1'})
})

test('30 scrapes leak no connections or files, and promtool accepts the metrics', async () => {
  const {scrape, running} = await startExporter([ORDERS])
  const connections = async () =>
    ((await (await fetch(`${server.httpUrl}/varz`)).json()) as {connections: number}).connections
  const folder = `/proc/${running.child.pid}/fd`
  const files = () => (existsSync(folder) ? readdirSync(folder).length : 0)
  const promtool = findProgram('promtool')
  const first = await scrape()
  if (promtool) execFileSync(promtool, ['check', 'metrics'], {input: first})
  const before = {connections: await connections(), files: files()}
  for (let i = 1; i < 30; i++) await scrape()
  const last = await scrape()
  expect(sampleOf(last, 'exporter_scrapes_total')).toBe(31)
  expect(sampleOf(last, 'exporter_failures_total')).toBe(0)
  expect(sampleOf(last, 'stream_messages')).toBe(3)

  // The server may not have noticed yet that the last connection was closed.
  await until(async () => (await connections()) <= before.connections)
  expect(files()).toBeLessThanOrEqual(before.files + 2)
})

test('simultaneous requests share the results', async () => {
  const dam = await startHoldingProxy(server, 1)
  const {scrape, address, running} = await startExporter([ORDERS], {url: dam.url})
  const scrapes = Array.from({length: 5}, scrape)
  await dam.filledBy(running)

  // It answers the last request when it has received the others.
  await fetch(new URL('/nothing', address))
  dam.open()
  expect(
    (await Promise.all(scrapes)).map((text) => sampleOf(text, 'exporter_scrapes_total')),
  ).toEqual([1, 1, 1, 1, 1])

  const page = await fetch(new URL('/', address))
  expect(await page.text()).toContain('│ orders │ OK     │ ORDERS │')
  expect((await fetch(new URL('/nothing', address))).status).toBe(404)
  expect((await fetch(address, {method: 'POST'})).status).toBe(405)
})

test('SIGHUP reloads the file, unless it is invalid', async () => {
  const {running, scrape, configure, file} = await startExporter([ORDERS])
  configure([{...ORDERS, properties: {stream: 'ORDERS', msgs: 1}}])
  running.kill('SIGHUP')
  await running.waitFor(
    'stderr',
    new RegExp(
      `Keeping the previous configuration: ${file}:1:\\d+: a check of kind stream has no "msgs"`,
    ),
  )

  const old = await scrape()
  expect([sampleOf(old, 'exporter_config_current'), sampleOf(old, 'stream_messages')]).toEqual([
    0, 3,
  ])
  configure([
    {...ORDERS, name: 'renamed'},
    {name: 'other', kind: 'jetstream'},
  ])
  running.kill('SIGHUP')
  await running.waitFor('stderr', /Reloaded the configuration: 2 checks/)

  const fresh = await scrape()
  expect(sampleOf(fresh, 'exporter_config_current')).toBe(1)
  expect(fresh).toContain('nats_server_check_stream_messages{item="ORDERS",check="renamed"} 3')
  expect(fresh).not.toContain('check="orders"')
  running.kill('SIGTERM')
  expect(await running.done).toMatchObject({code: 0})
})

test('supports HTTPS, and reloads the certificate', async () => {
  const authority = await certificateAuthority()
  const first = await authority.issue('first')
  const second = await authority.issue('second')

  const folder = temporaryFolder()
  const install = ({cert, key}: {cert: string; key: string}) => {
    copyFileSync(cert, join(folder, 'cert.pem'))
    copyFileSync(key, join(folder, 'key.pem'))
  }

  install(first)
  const flags = `--https-key ${folder}/key.pem --https-certificate ${folder}/cert.pem --outfile ${folder}/url`
  const file = join(folder, 'checks.yaml')
  writeFileSync(file, JSON.stringify({checks: [ORDERS]}))

  const running = nats.start(
    `server check exporter --config ${file} --host 127.0.0.1 --port 0 ${flags}`,
    {
      env: {NATS_URL: server.url},
    },
  )

  const urlFile = join(folder, 'url')
  await until(() => existsSync(urlFile))
  const address = readFileSync(urlFile, 'utf8').trim()

  /** The subject of the certificate. */
  const subject = () =>
    new Promise<string>((resolve, reject) => {
      get(address, {ca: readFileSync(authority.ca), agent: false}, (response) => {
        const {CN} = (response.socket as TLSSocket).getPeerCertificate().subject
        response.resume().on('end', () => resolve(String(CN)))
      }).on('error', reject)
    })
  expect(await subject()).toBe('first')
  install(second)
  running.kill('SIGHUP')
  await running.waitFor('stderr', /Reloaded the configuration/)
  expect(await subject()).toBe('second')
  expect(running.stdout()).toBe('')
})

test('rejects invalid files, ports and requests', async () => {
  const {file, address} = await startExporter([ORDERS])
  const port = new URL(address).port
  await nats.fails(
    `server check exporter --config ${file} --https-key k`,
    3,
    '--https-key and --https-certificate must be used together',
  )

  await nats.fails(
    `server check exporter --config ${file} --host 127.0.0.1 --port ${port}`,
    1,
    'EADDRINUSE',
  )
  await nats.fails('server check exporter', 3, 'required flag --config not provided')
  await nats.fails('server check exporter --config nosuch', 3, '"nosuch": there is no such file')
})

test('answers a scrape in time, although half of 200 checks get no response', async () => {
  // Stands in for a cluster in which only ORDERS has a server.
  const hub = await startServer()
  const client = await connectTo(hub.url)
  const info = JSON.stringify(await (await connectTo(server.url)).api('STREAM.INFO.ORDERS'))
  client.nc.subscribe('$JS.API.>', {
    callback: (_, request) => void (request.subject.endsWith('.ORDERS') && request.respond(info)),
  })

  const lost = Array.from({length: 100}, (_, i) => ({
    name: `lost${i}`,
    kind: 'stream',
    properties: {stream: `LOST${i}`},
  }))
  const healthy = lost.map((_, i) => ({...ORDERS, name: `healthy${i}`}))
  const file = join(temporaryFolder(), 'checks.yaml')
  writeFileSync(file, JSON.stringify({checks: [...lost, ...healthy]}))
  const line = `server check exporter --config ${file} --host 127.0.0.1 --port 0 --timeout 1h`
  const running = hub.nats.start(line, {alone: true})
  await running.waitFor('stdout', /\n/)

  const headers = {'X-Prometheus-Scrape-Timeout-Seconds': '10'}
  const metrics = await (await fetch(running.stdout().trim(), {headers})).text()
  expect(metrics.match(/status_code.*"healthy\d+".* 0$/gm)).toHaveLength(100)
  expect(metrics.match(/status_code.*"lost\d+".* 2$/gm)).toHaveLength(100)
})
