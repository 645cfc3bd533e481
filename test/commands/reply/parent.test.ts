// The program of a responder uses its server, but gets none of its secrets.
import {randomUUID} from 'node:crypto'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

const password = randomUUID()
const config = `authorization {user: app, password: "${password}"}`
const [stage, prod] = await Promise.all([startServer({config}), startServer({config})])
const {nc} = await connectTo(stage.url, {user: 'app', pass: password})
const {nats} = stage
const options = {home: temporaryFolder(), env: {NATS_URL: ''}}
const LOGIN = `--user app --password ${password}`
await nats.each(
  [
    `context add stage --server ${stage.url} ${LOGIN}`,
    `context add prod --server ${prod.url} ${LOGIN} --select`,
  ],
  options,
)

async function ask(responder: string, subject: string, command: string, env = {}) {
  const line = `nats ${responder} --command '${command}'`
  const running = nats.startShell(`exec ${line}`, {...options, env: {...options.env, ...env}})
  await running.waitFor('stderr', /Listening on/)
  const reply = await nc.request(subject, '', {timeout: 60_000})
  running.kill('SIGINT')
  return {reply: reply.string(), stderr: (await running.done).stderr}
}

test.each([
  ['reply ask', 'ask'],
  ['service serve ask', 'ask.echo'],
])('the program of %s uses its context, and sees no password', async (responder, subject) => {
  const {reply} = await ask(`${responder} --context stage`, subject, 'sh -c "nats rtt 1; env"')
  expect(reply).toContain(`nats://127.0.0.1:${stage.port}:`)
  expect(reply).not.toContain(password)
})

test('the program does not get a login from flags', async () => {
  const responder = `reply ask --server ${stage.url} ${LOGIN} --no-context`
  expect((await ask(responder, 'ask', 'env')).reply).not.toContain(password)
  expect((await ask(responder, 'ask', 'nats rtt 1')).stderr).toContain('does not pass on the login')
})

test('a password that the program inherits is no login of its own', async () => {
  const responder = `reply ask --server ${stage.url} --user app --no-context`
  const {stderr} = await ask(responder, 'ask', 'nats rtt 1', {NATS_PASSWORD: password})
  expect(stderr).toContain('does not pass on the login')
})

test('with NATS_COMPAT=go, the program uses the selected context', async () => {
  const {reply} = await ask('reply ask --context stage', 'ask', 'nats rtt 1', {NATS_COMPAT: 'go'})
  expect(reply).toContain(`nats://127.0.0.1:${prod.port}:`)
})

test('inside server exec, the program does not see the password of the system account', async () => {
  const script = `printf '%s\\n' "$NATS_SYSTEM_URL"
    nats reply ask --count 1 --command 'sh -c "nats rtt 1 && env"' >/dev/null &
    until nats request ask '' --raw --timeout 1m; do kill -0 $! || exit; done`
  const env = {SCRIPT: script, NATS_URL: '', NATS_SERVER_BIN: installedServer('newest')}
  const {stdout} = await nats.shell('nats server exec -- sh -c "$SCRIPT"', {env})
  const [, secret] = /sys:([^@]+)@/.exec(stdout)!
  expect(stdout).toContain('NATS_SERVER_EXEC=')
  expect(stdout.split(secret!)).toHaveLength(2)
})

const listVariables = (reply: string) => reply.match(/^NATS_(?!REQUEST_)\w+=.+/gm)!.toSorted()
/** Omits the record, and what all tests set. */
const withoutRecord = (reply: string) =>
  listVariables(reply).filter(
    (line) => !/^NATS_(SHELL_CONTEXT|SERVER_\w+)=|^NATS_TIMEOUT=10s$/.test(line),
  )

test.each([
  ['reply ask', 'ask'],
  ['service serve ask', 'ask.echo'],
])('%s adds no variable that other clients follow', async (responder, subject) => {
  const {reply} = await ask(`${responder} --context stage`, subject, 'env')
  expect(withoutRecord(reply)).toEqual([])
})

test('a nats in the program still gets the flags of the responder', async () => {
  const {reply} = await ask(
    'reply ask --context stage --timeout 77s',
    'ask',
    'nats context explain',
    {NATS_TIMEOUT: ''},
  )
  expect(reply).toContain('1m17s')
})

test.each(['', '--password env://NATS_PASSWORD', `--server ${stage.url} ${LOGIN}`])(
  'the variables of the user stay as they are beside the flags %j',
  async (flags) => {
    const env = {
      NATS_PASSWORD: password,
      NATS_TIMEOUT: '60s',
      NATS_URL: stage.url,
      NATS_USER: 'app',
    }
    const {reply} = await ask(
      `reply ask --no-context ${flags}`,
      'ask',
      'sh -c "nats rtt 1; env"',
      env,
    )
    expect(withoutRecord(reply)).toEqual(Object.entries(env).map((pair) => pair.join('=')))
    expect(reply).toContain(`nats://127.0.0.1:${stage.port}:`)
  },
)

test('a variable that a flag overrules is replaced, or removed if the value is secret', async () => {
  const env = {NATS_URL: prod.url, NATS_USER: 'root', NATS_PASSWORD: 'other'}
  const {reply} = await ask(
    `reply ask --server ${stage.url} ${LOGIN} --no-context`,
    'ask',
    'env',
    env,
  )
  expect(withoutRecord(reply)).toEqual([`NATS_URL=${stage.url}`])
})

test('the NATS_CONTEXT of the user stays', async () => {
  const {reply} = await ask('reply ask', 'ask', 'sh -c "nats rtt 1; env"', {NATS_CONTEXT: 'stage'})
  expect(withoutRecord(reply)).toEqual(['NATS_CONTEXT=stage'])
  expect(reply).toContain(`nats://127.0.0.1:${stage.port}:`)
})
