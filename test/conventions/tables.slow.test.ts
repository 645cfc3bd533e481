import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import stringWidth from 'string-width'
import {beforeAll, expect, test} from 'vitest'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

// These tests apply to all tables.
const COLUMNS = 40
const LONG = 'name-that-is-longer-than-the-terminal-is-wide'
const LONG_TEXT = 'What this is for, in a text that does not fit beside the rest, 日本語も'

let url: string

beforeAll(async () => {
  url = (await startServer({jetstream: true})).url
  const client = await connectTo(url)
  const about = {storage: 'memory', description: LONG_TEXT}
  for (const name of ['A', 'ORDERS', LONG]) await client.createStream(name, about)
  await client.createStream('COPY', {
    subjects: [],
    sources: [{name: 'A'}, {name: LONG, filter_subject: `${LONG}.x`}],
  })

  const config = {ack_policy: 'explicit', description: LONG_TEXT}
  for (const name of ['C', 'DISPATCH', LONG]) {
    await client.api(`CONSUMER.CREATE.ORDERS.${name}`, {
      stream_name: 'ORDERS',
      config: {...config, durable_name: name},
    })
  }

  for (let i = 0; i < 5; i++) {
    await client.store([{subject: `orders.${i === 4 ? LONG : i}`, body: 'x'}])
  }

  for (const seq of [2, 4]) await client.api('STREAM.MSG.DELETE.ORDERS', {seq})

  // Simulates a cluster.
  const replicas = [
    {name: `n2-${LONG}`, current: true, active: 1e9},
    {name: 'n3', offline: true, active: 1e9},
  ]
  const cluster = {name: `C1-${LONG}`, leader: 'n1', replicas}
  type Answer = {streams?: object[]; consumers?: object[]; config?: object}

  client.nc.subscribe('CLUSTER.API.>', {
    callback: (_, request) => {
      const response = client.nc.request(request.subject.replace('CLUSTER', '$JS'), request.data, {
        timeout: 100_000,
      })
      void response.then((reply) => {
        const answer = reply.json<Answer>()
        for (const item of [answer, ...(answer.streams ?? []), ...(answer.consumers ?? [])]) {
          Object.assign(item, {cluster})
        }
        request.respond(JSON.stringify(answer))
      })
    },
  })

  const chatter = setInterval(() => {
    for (const subject of ['talk.a', `talk.${LONG}`]) client.nc.publish(subject)
  }, 20)
  atEnd(() => clearInterval(chatter))
})

const CLUSTER = ['--js-api-prefix', 'CLUSTER.API']

const TABLES = [
  ['stream', 'ls'],
  ['stream', 'find'],
  ['stream', 'report'],
  ['stream', 'report', '--leaders', ...CLUSTER],
  ['stream', 'subjects', 'ORDERS'],
  ['stream', 'gaps', 'ORDERS'],
  ['consumer', 'ls', 'ORDERS'],
  ['consumer', 'report', 'ORDERS'],
  ['consumer', 'report', 'ORDERS', '--leaders', ...CLUSTER],
  ['subscribe', 'talk.*', '--count', '10', '--report-subjects'],
  ['subscribe', 'talk.*', '--count', '10', '--report-subscriptions'],
  ['context', 'ls'],
].map((args) => [args] as const)

/** Creates a HOME with two contexts and selects the first, which has this color scheme. */
function furnished(scheme: string): string {
  const home = temporaryFolder()
  const folder = join(home, '.config', 'nats', 'context')
  mkdirSync(folder, {recursive: true})

  const context = {description: LONG_TEXT, url, color_scheme: scheme}
  for (const name of ['a', LONG]) {
    writeFileSync(join(folder, `${name}.json`), JSON.stringify(context))
  }

  writeFileSync(join(folder, '..', 'context.txt'), 'a')
  return home
}

test.each(TABLES)('fits a terminal of 40 columns: %j', async (args) => {
  const {stdout, code} = await nats.shownInTerminal([...args], {home: furnished(''), cols: COLUMNS})
  expect(code).toBe(0)
  expect(stdout).toMatch(/╰─|: /)
  // Warnings begin with the time and are not part of the table.
  const lines = stdout.replaceAll(/^\d\d:\d\d:\d\d .*(\r\n {9}.*)*/gm, '').split('\r\n')
  expect(lines.filter((line) => stringWidth(line) > COLUMNS)).toEqual([])
})

test.each(TABLES)(
  'uses the color scheme of the flag, variable or context, in that order: %j',
  async (args) => {
    const frame = async (home: string, more: string[], variable?: string) => {
      const {stdout, code} = await nats([...args, ...more], {home, env: {NATS_COLOR: variable}})
      expect(code).toBe(0)
      return /[╭╔]/.exec(stdout)?.[0]
    }

    const home = furnished('double')
    expect(
      await Promise.all([
        frame(home, []),
        frame(home, [], 'rounded'),
        frame(home, ['--colors', 'double'], 'rounded'),
      ]),
    ).toEqual(['╔', '╭', '╔'])
  },
)

test.each(TABLES)('uses the colour of the scheme on a terminal: %j', async (args) => {
  const env = {NATS_COLOR: 'magenta'}
  const {stdout} = await nats.shownInTerminal([...args], {home: furnished('green'), env, cols: 300})
  expect(stdout).toContain('\u001b[35m╭')
})
