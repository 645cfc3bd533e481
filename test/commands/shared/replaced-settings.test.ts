import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {place} from '#support/fixtures/auth-store.ts'
import {stopTimer} from '#support/run/typing.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {url, nats} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('JOBS')

async function decline(terminal: ReturnType<typeof nats.inTerminal>, question: RegExp) {
  await stopTimer(terminal)
  expect(terminal.stdout()).toMatch(question)
  terminal.write('n\r')
  expect(await terminal.done).toMatchObject({code: 1})
}

test('consumer add asks after its prompts, but not about named settings or with --force', async () => {
  const add = 'consumer add JOBS A --pull'
  const readWait = async () => (await client.api('CONSUMER.INFO.JOBS.A')).config.ack_wait
  await nats(`${add} --defaults --wait 1m`)

  const terminal = nats.inTerminal(
    `${add} --deliver all --ack explicit --replay instant --max-pending 1000 --no-headers-only --backoff none --max-deliver=-1`,
  )
  await terminal.waitFor('stdout', /Filter Stream/)
  terminal.write('\r')
  await decline(terminal, /ack_wait: 1m0s → 30s.*Really save/s)
  expect(await readWait()).toBe(60e9)

  await nats.shownInTerminal(`${add} --defaults --wait 2m`)
  expect(await readWait()).toBe(120e9)
  await nats.shownInTerminal(`${add} --defaults --force`)
  expect(await readWait()).toBe(30e9)
})

test('context add asks before a variable replaces the server', async () => {
  const {run, json, options} = place()
  await run('context add prod --server old.invalid')
  const terminal = nats.inTerminal('context add prod --read-only', {
    ...options,
    env: {NATS_URL: url},
  })
  await decline(terminal, /url: old.invalid → .*Replace these settings/s)
  expect(await json('context ls')).toMatchObject([{url: 'old.invalid', read_only: false}])
})

test('auth user edit asks before credentials lose their expiry', async () => {
  const {run, home, options} = place()
  await run('auth init ACME', 'auth user credential app.creds app APP --expire 1h')
  const read = () => readFileSync(join(home, 'app.creds'), 'utf8')
  const before = read()
  const terminal = nats.inTerminal('auth user edit app APP --credential app.creds', options)
  await decline(terminal, /→ never.*Replace these settings/s)
  expect(read()).toBe(before)
})
