import {readdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import type {Msg} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startVersionProxy} from '#support/proxies/version.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)

const refused = new Set<string>()
/**
 * Forwards requests to the JetStream API, but refuses the first one on each subject, like a cluster
 * without leader.
 */
async function forward(request: Msg): Promise<void> {
  const subject = request.subject.slice('busy.'.length)
  // Direct gets need no leader.
  if (!refused.has(subject) && !subject.startsWith('DIRECT.GET.')) {
    refused.add(subject)
    request.respond('{"error": {"code": 503, "err_code": 10008, "description": "unavailable"}}')
    return
  }

  const response = await client.nc.request(`$JS.API.${subject}`, request.data)
  request.respond(response.data, {headers: response.headers})
}
client.nc.subscribe('busy.>', {callback: (_, request) => void forward(request)})

test('commands repeat requests that are refused during an election', async () => {
  const cwd = temporaryFolder()
  writeFileSync(join(cwd, 'file'), 'new')
  const lines = [
    'stream add S --subjects s --defaults',
    'stream edit S --description d --force',
    'consumer add S C --pull --defaults',
    'consumer rm S C --force',
    'stream purge S --force',
    'stream rm S --force',
    'object add O',
    'object put O file',
    'object put O file --force',
    'object del O file --force',
    'kv add B',
    'kv edit B --description d',
    'kv del B --whole --force',
  ]

  for (const line of lines) {
    refused.clear()
    const {stderr, code} = await nats(`${line} --js-api-prefix busy`, {cwd})
    expect({line, code, error: /error.*/.exec(stderr)?.[0]}).toEqual({
      line,
      code: 0,
      error: undefined,
    })
    expect(refused.size, line).toBeGreaterThan(0)
  }

  expect((await client.api('STREAM.NAMES')).streams).toEqual(['OBJ_O'])
  expect(
    (await client.api('STREAM.INFO.OBJ_O', {subjects_filter: '$O.O.C.>'})).state.subjects,
  ).toBeUndefined()
})

test('a lost response about a new stream or consumer is requested again', async () => {
  const requests: string[] = []
  async function forwardWithLoss(request: Msg): Promise<void> {
    const subject = request.subject.replace('losing.', '')
    const response = await client.nc.request(`$JS.API.${subject}`, request.data)
    const isLost = subject.includes('.CREATE.') && !requests.includes(subject)
    requests.push(subject)
    if (!isLost) request.respond(response.data)
  }

  client.nc.subscribe('losing.>', {callback: (_, request) => void forwardWithLoss(request)})
  for (const line of [
    'stream add LOST --subjects lost --defaults',
    'consumer add LOST C --pull --defaults',
  ]) {
    const {stderr, code} = await nats(`${line} --js-api-prefix losing`)
    expect({line, code, stderr}).toEqual({line, code: 0, stderr: ''})
  }

  for (const subject of ['STREAM.CREATE.LOST', 'CONSUMER.CREATE.LOST.C']) {
    expect(requests.filter((each) => each === subject)).toHaveLength(2)
  }
})

test.skipIf(process.platform !== 'linux').each([
  ['stream backup LARGE backup', ['backup.json', 'stream.tar.s2']],
  ['kv export LARGE --output backup/keys', ['keys']],
  ['object get LARGE file --output backup/file', ['file']],
])(
  'files that `kill -9` leaves behind are removed by the next run of `nats %s`',
  async (command, files) => {
    const [kind = ''] = command.split(' ')
    const body = 'x'.repeat(500_000)
    const name = {stream: 'LARGE', kv: 'KV_LARGE', object: 'OBJ_LARGE'}[kind]!
    const cwd = temporaryFolder()

    if (kind === 'object') {
      writeFileSync(join(cwd, 'file'), body.repeat(100))
      for (const line of ['object add LARGE', 'object put LARGE file']) {
        expect((await nats(line, {cwd})).code).toBe(0)
      }
    } else {
      const subject = kind === 'kv' ? '$KV.LARGE' : 'large'
      await client.createStream(name, {subjects: [`${subject}.>`], max_msgs_per_subject: 1})
      await client.store(
        Array.from({length: 100}, (_, i) => ({subject: `${subject}.${i}`, body})),
        10,
      )
    }

    await nats.shell('mkdir backup', {cwd})
    const left = () => readdirSync(join(cwd, 'backup'))
    const running = nats.start(command, {cwd, alone: true})
    await until(() => left().length > 0)
    running.child.kill('SIGKILL')
    await running.done
    expect(left()).toEqual([expect.stringContaining('.partial.')])
    expect((await nats(command, {cwd})).code).toBe(0)
    expect(left().sort()).toEqual(files)
  },
)

test('a purge that was repeated after an error reports no count', async () => {
  await client.createStream('LOG')
  await client.storeNumbers('log.a', 5)
  let responses = 0
  const refusal = '{"error": {"code": 503, "err_code": 10008, "description": "unavailable"}}'
  const {url} = await startVersionProxy(server, '2.15.4', (text) =>
    text.includes('stream_purge_response') && ++responses === 1 ? refusal : text,
  )

  const purge = `stream purge LOG --force --server ${url}`
  expect((await nats(purge)).stdout).toContain('Purged the messages from LOG')
  await client.storeNumbers('log.a', 2)
  expect((await nats(purge)).stdout).toContain('Purged 2 messages from LOG')
})
