import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

const {nats, url} = await startServer({config: ACCOUNTS})
const home = temporaryFolder()
const as = (user: string) => url.replace('://', `://${user}:p@`)
await nats.json(`context add pair --server ${url} --user app --password p`, {home})
await nats.json(`context add in-url --server ${as('app')}`, {home})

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
  '%s gets a warning if it has another login than the context %s',
  async (name, context) => {
    const logIn = (user: string) =>
      nats(`request $SYS.REQ.USER.INFO x --raw --context ${context}`, {
        home,
        env: VARIABLES[name](user),
      })

    const other = await logIn('sys')
    expect(other.stdout).toContain('"user":"sys"')
    expect(other.stderr).toContain(`${name} takes precedence over context "${context}"`)
    expect(await logIn('app')).toMatchObject({code: 0, stderr: ''})
  },
)
