import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

const {nats, url} = await startServer({config: ACCOUNTS})
const home = temporaryFolder()
const as = (user: string) => url.replace('://', `://${user}:p@`)
await nats.json(`context add pair --server ${url} --user app --password p`, {home})
await nats.json(`context add in-url --server ${as('app')}`, {home})

await nats.json('context add no-url --user app --password p', {home, env: {NATS_URL: ''}})

const VARIABLES = {
  NATS_USER: (user: string) => ({NATS_URL: url, NATS_USER: user, NATS_PASSWORD: 'p'}),
  NATS_URL: (user: string) => ({NATS_URL: as(user)}),
}

test.each([
  ['NATS_USER', 'pair'],
  ['NATS_USER', 'in-url'],
  ['NATS_URL', 'pair'],
  ['NATS_URL', 'in-url'],
] as const)(
  '%s with another login than the context %s is refused, except with NATS_COMPAT=go',
  async (name, context) => {
    const logIn = (user: string, flags: string, env = {}) =>
      nats(`request $SYS.REQ.USER.INFO x --raw ${flags}`, {
        home,
        env: {...VARIABLES[name](user), ...env},
      })

    const flag = `--context ${context}`
    const refused = await logIn('sys', flag)
    expect(refused).toMatchObject({code: 2, stdout: ''})
    expect(refused.stderr).toContain(`${flag} and ${name} disagree`)
    expect(await logIn('app', flag)).toMatchObject({code: 0, stderr: ''})

    const byVariable = await logIn('sys', '', {NATS_CONTEXT: context})
    expect(byVariable).toMatchObject({code: 2, stdout: ''})

    const other = await logIn('sys', flag, {NATS_COMPAT: 'go'})
    expect(other.stdout).toContain('"user":"sys"')
    expect(other.stderr).toContain(`${name} takes precedence over context "${context}"`)
  },
)

test('context explain says whether other commands refuse the variables', async () => {
  const explain = (env = {}) =>
    nats('context explain', {
      home,
      env: {...VARIABLES.NATS_USER('sys'), NATS_CONTEXT: 'pair', ...env},
    })

  const refused = await explain()
  expect(refused.code).toBe(0)
  expect(refused.stderr).toMatch(
    /NATS_CONTEXT pair and NATS_USER disagree.*other commands refuse to run/,
  )
  expect((await explain({NATS_COMPAT: 'go'})).stderr).toContain('NATS_USER takes precedence')
})

test('NATS_URL does not silently drop the login in the URL of --context', () =>
  nats.fails('rtt --context in-url', 2, 'disagree', {home}))

test.each(['NATS_USER', 'NATS_URL'] as const)('both ways out work for %s', async (name) => {
  const options = {home, env: VARIABLES[name]('sys')}
  const line = "nats request '$SYS.REQ.USER.INFO' x --raw --context pair"
  const {stderr} = await nats.shell(line, options)
  const advice = /(unset .*), or begin with `(.*)`; to use the variable, .*add (.*)/
  const [, unset, once, flag] = advice.exec(stderr)!
  for (const start of [`${unset};`, once]) {
    expect((await nats.shell(`${start} ${line}`, options)).stdout).toContain('"user":"app"')
  }
  expect((await nats.shell(`${line} ${flag}`, options)).stdout).toContain('"user":"sys"')
})

test('the refusal names all variables at once, and `use` in a shell', async () => {
  const env = {...VARIABLES.NATS_USER('sys'), NATS_URL: 'nats://other.invalid'}
  const hint = 'unset NATS_URL NATS_USER NATS_PASSWORD, or'
  await nats.fails('rtt --context pair', 2, hint, {home, env})
  await nats.fails('shell', 2, 'type `use pair`', {home, env, stdin: 'rtt --context pair'})
  expect((await nats('shell', {home, env, stdin: 'use pair\nrtt 1'})).code).toBe(0)
})

describe('NATS_URL beside --context', () => {
  const {port} = new URL(url)
  const other = 'nats://127.0.0.1:1'

  test.each([
    ['another port', other, 'rtt --context pair', 2],
    ['another host', `nats://other.invalid:${port}`, 'rtt --context pair', 2],
    ['one more server', `${url},${other}`, 'rtt --context pair', 2],
    ['a shell', other, 'shell --context pair', 2],
    ['another loopback name', `localhost:${port}`, 'pub a b --context pair', 0],
    ['a flag that wins', other, `rtt --context pair --server ${url}`, 0],
    ['a context without a server', url, 'rtt --context no-url', 0],
    ['explain', other, 'context explain --context pair', 0],
  ])('%s', async (_, NATS_URL, line, code) => {
    expect(await nats(line, {home, env: {NATS_URL}})).toMatchObject({code})
  })
})
