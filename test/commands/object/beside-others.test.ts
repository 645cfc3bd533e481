import {mkdirSync, readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {deferred} from '@nats-io/nats-core'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {startStallingProxy} from '#support/proxies/stall.ts'
import {until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const CONTENT = Array.from({length: 200_000}, (_, i) => `${i}\n`).join('')
let buckets = 0

async function prepare() {
  const bucket = `B${++buckets}`
  await nats(`object add ${bucket}`)
  await nats(`object put ${bucket} --name f`, {stdin: CONTENT})
  return {bucket, cwd: temporaryFolder()}
}

/** Starts a command, and holds it before it sends a matching operation, until `finish`. */
async function hold(line: string, pattern: RegExp, cwd: string) {
  const [held, released] = [deferred<void>(), deferred<void>()]
  const {url} = await startProxy(server, (client, upstream) => {
    let open: Promise<void> = Promise.resolve()
    splitOperations(client, (first, bytes) => {
      if (pattern.test(first)) {
        open = released
        held.resolve()
      }
      void open.then(() => upstream.write(bytes))
    })
    upstream.pipe(client)
  })
  const running = nats.start(`${line} --server ${url} --timeout 1m`, {cwd})
  await held
  return {
    finish() {
      released.resolve()
      return running.done
    },
  }
}

/** Starts a download that stands still after some chunks. */
async function startStalled(line: string, cwd: string) {
  const {url} = await startStallingProxy(server, {pattern: /^H?MSG \$O\.\w+\.C\./, at: 5})
  const running = nats.start(`${line} --server ${url} --timeout 1m`, {cwd, alone: true})
  const hasData = (name: string) => readFileSync(join(cwd, name)).length >= 4 * 128 * 1024
  await until(() => readdirSync(cwd).some(hasData))
  return running
}

test.each(['is running', 'was killed'])('--continue resumes a download that %s', async (state) => {
  const {bucket, cwd} = await prepare()
  const line = `object get ${bucket} f --continue --force`
  const first = await startStalled(line, cwd)
  if (state === 'was killed') {
    first.kill('SIGKILL')
    await first.done
  }

  expect((await nats(line, {cwd})).stderr).toContain('Resuming after 512 KiB')
  expect(readFileSync(join(cwd, 'f'), 'utf8')).toBe(CONTENT)
  expect(readdirSync(cwd)).toEqual(['f'])
})

test('sync --down removes the partial file of a killed run, and no other', async () => {
  const {bucket, cwd} = await prepare()
  const line = `object sync . ${bucket} --down`
  const first = await startStalled(line, cwd)
  await nats(line, {cwd})
  expect(readdirSync(cwd)).toHaveLength(2)

  first.kill('SIGKILL')
  await first.done
  await nats(line, {cwd})
  expect(readdirSync(cwd)).toEqual(['f'])
})

test.each([
  ['object del BUCKET f --force', 'was deleted while it was read'],
  ['object put BUCKET LICENSE --name f --force', 'was replaced while it was read'],
])('an object is not damaged after %s', async (change, error) => {
  const {bucket, cwd} = await prepare()
  const reading = await hold(`object cat ${bucket} f`, /CONSUMER\.CREATE/, cwd)
  await nats(change.replace('BUCKET', bucket))
  expect(await reading.finish()).toMatchObject({code: 9, stderr: expect.stringContaining(error)})
})

test.each([
  ['the same content', 'new', 0, '1 unchanged'],
  ['other content', 'other', 9, '1 failed'],
])('sync beside a client that puts %s', async (_, other, code, summary) => {
  const {bucket, cwd} = await prepare()
  mkdirSync(join(cwd, 'in'))
  writeFileSync(join(cwd, 'in', 'f'), 'new')
  const syncing = await hold(`object sync in ${bucket}`, /^HPUB \$O\.\w+\.M\./, cwd)
  await nats(`object put ${bucket} --name f --force`, {stdin: other})
  expect(await syncing.finish()).toMatchObject({code, stdout: expect.stringContaining(summary)})
  expect((await nats(`object cat ${bucket} f`)).stdout).toBe(other)
})

test('put keeps its chunks if the stream is silent after an unanswered attempt', async () => {
  const {bucket} = await prepare()
  let isLeaderless = false
  const {url} = await startProxy(server, (client, upstream) => {
    splitOperations(client, (_, bytes) => {
      let text = bytes.toString('latin1')
      if (isLeaderless) {
        text = text.replace(/PUB \$(O\.|JS\.API\.(?!STREAM\.(PURGE|LIST|NAMES)))/, 'PUB nobody.')
      } else if (/^HPUB \$O\.\w+\.M\./.test(text)) {
        text = text.replace(/^(\S+ \S+) \S+/, '$1 unheard')
        isLeaderless = true
      }
      upstream.write(text, 'latin1')
    })
    upstream.pipe(client)
  })

  const line = `object put ${bucket} --name f --force --server ${url} --timeout 2s`
  await nats.fails(line, 6, 'may or may not be stored', {stdin: 'new'})
  expect(await nats(`object cat ${bucket} f`)).toMatchObject({stdout: 'new', code: 0})
})
