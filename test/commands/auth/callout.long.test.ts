import {chmodSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {listen, startConfigured, stop} from '#support/fixtures/auth-callout.ts'
import {createAuthFixture} from '#support/fixtures/auth-examples.ts'
import {place} from '#support/fixtures/auth-store.ts'
import {readCodeBlocks} from '#support/pages/code-blocks.ts'
import {ROOT} from '#support/program/build.ts'
import {findMismatches} from '#support/program/shapes.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {hasFix} from '#support/servers/fixes.ts'
import {freePorts} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'
import {openRequest} from '#topics/auth/callout/request.ts'
import {UNLIMITED_USER} from '#topics/auth/callout/response.ts'
import {signJwt} from '#topics/auth/jwt/jwt.ts'
import {newKey} from '#topics/auth/jwt/nkeys.ts'

const LOGIN = `#!/bin/sh
case $(cat) in
  *'"pass":"right-password"'*)
    echo '{"account": "OTHER", "name": "Kim", "permissions": {"pub": {"allow": ["a", "$SYS.REQ.USER.INFO"]}}}' ;;
  *'"auth_token":"right-token"'*) ;;
  *'"pass":"slow"'*) exec sleep 60 ;;
  *'"pass":"typo"'*) echo '{"permisions": {}}' ;;
  *) echo 'wrong-password is wrong' >&2; exit 1 ;;
esac
`

test.each([
  ['newest', false],
  ['newest', true],
  ['2.10', false],
] as const)('a program decides on server %s, encrypted: %s', async (version, isEncrypted) => {
  const {home, start, run} = await startConfigured({version, isEncrypted})
  writeFileSync(join(home, 'login.sh'), LOGIN)
  chmodSync(join(home, 'login.sh'), 0o755)
  const service = await start(
    'serve --issuer issuer.nk --account APP --command ./login.sh --command-timeout 5s',
  )
  const watcher = await start('watch')

  const kim = '--user kim --password'
  const results = await Promise.all([
    run(`pub a x ${kim} right-password`),
    run(`pub b x ${kim} right-password`),
    run('pub b x --token right-token'),
    run('pub b x --token wrong-token'),
    ...['wrong-password', 'slow', 'typo'].map((password) => run(`pub a x ${kim} ${password}`)),
  ])
  expect(results.map(({code}) => code)).toEqual([0, 4, 0, 4, 4, 4, 4])

  await watcher.waitFor('stdout', (text) => text.split('\n').length > results.length)
  const watched = await stop(watcher)
  expect(watched).toMatch(/kim from 127.0.0.1: admitted to OTHER in \d/)
  expect(watched).toMatch(/\(token\) from 127.0.0.1: admitted to APP/)
  expect(watched).toMatch(/kim .*refused .*\*\*\* is wrong/)
  expect(watched).toContain('the command took more than 5s')
  expect(watched).toContain('may only have the fields')
  expect(watched + (await stop(service))).not.toMatch(/right-|wrong-token/)
})

test('a program that cannot start refuses the client', async () => {
  const {start, run} = await startConfigured()
  const service = await start('serve --issuer issuer.nk --account APP --command ./missing --json')
  expect((await run('rtt --user kim --password p')).code).toBe(4)
  await service.waitFor('stdout', /"verdict":"refused".*no such program/)
  expect(findMismatches('auth:callout:serve', service.stdout())).toEqual([])
})

describe('watch explains', async () => {
  const {issuer, serviceUrl, start, run} = await startConfigured()
  const {nc} = await connectTo(serviceUrl)
  const other = newKey('account')

  nc.subscribe('$SYS.REQ.USER.AUTH', {
    callback(_, message) {
      const {
        user_nkey: key,
        server_id: server,
        connect_opts: login,
      } = openRequest(message, []).request
      const is = (mistake: string) => login?.user === mistake
      const signer = is('key') ? other : issuer
      const user = {
        iss: '',
        sub: is('sub') ? newKey('user').getPublicKey() : key,
        aud: is('account') ? 'NONE' : 'APP',
        nats: {type: 'user' as const, ...UNLIMITED_USER},
      }
      const jwt = signJwt(user, signer)
      const aud = is('audience') ? issuer.getPublicKey() : server.id
      const response = {
        iss: '',
        sub: key,
        aud,
        nats: {type: 'authorization_response' as const, jwt},
      }
      if (is('empty')) message.respond('')
      else message.respond(is('envelope') ? jwt : signJwt(response, signer))
    },
  })
  await nc.flush()

  test.each([
    ['empty', 'has to be a signed response'],
    ['envelope', 'wrap the user JWT'],
    ['key', 'sign with the key'],
    ['sub', 'has to be user_nkey'],
    ['audience', 'has to be server_id.id'],
    ['account', 'the name of an account'],
  ])('a wrong %s', async (mistake, hint) => {
    const watcher = await start('watch --json')
    expect((await run(`pub a x --user ${mistake} --password p`)).code).toBe(4)
    await watcher.waitFor('stdout', /\n/)
    expect(findMismatches('auth:callout:watch', watcher.stdout())).toEqual([])
    expect(JSON.parse(watcher.stdout())).toMatchObject({
      user: mistake,
      verdict: 'refused',
      hint: expect.stringContaining(hint),
    })
  })
})

test('in operator mode, a sentinel logs in with a password, in a role', async () => {
  const config = 'authorization {timeout: 5}'
  const {options, server, run, codes, json} = await createAuthFixture({config})
  await run(
    'auth account add AUTH --defaults',
    'auth user add service AUTH --defaults --credential service.creds',
    'auth account edit AUTH --callout-user service --callout-account SHOP --callout-xkey generate',
  )
  const {findings} = await json('auth check ACME')
  expect(findings).toContainEqual(
    expect.objectContaining({check: 'callout', evidence: expect.stringContaining('sentinel')}),
  )

  await run(
    'auth user add sentinel AUTH --pub-deny > --sub-deny > --credential sentinel.creds',
    'auth account push --all --force --context ACME-sys',
    `context add kim --server ${server.url} --creds sentinel.creds --user kim --password p`,
  )
  const as = `--server ${server.url} --creds service.creds`
  const watcher = await listen(`auth callout watch ${as}`, options)
  const service = await listen(
    `auth callout serve --account SHOP --key service --allow-all ${as}`,
    options,
  )
  expect(await codes('pub svc.a x --context kim', 'pub other x --context kim')).toEqual([0, 4])
  await watcher.waitFor('stdout', /kim from 127.0.0.1: admitted to SHOP/)
  await stop(service)

  // Without an answer of the service, older servers close the connection without an error.
  const code = hasFix(server, ['2.14.8', '2.15.1']) ? 4 : 5
  expect(await codes('rtt --context kim --timeout 1m')).toEqual([code])
  await watcher.waitFor('stdout', /no answer in time \(start the service/)
  await listen(`auth callout serve --account BUYER --allow-all ${as}`, options)
  expect(await codes('rtt --context kim')).toEqual([4])
  await watcher.waitFor('stdout', /refused for BUYER.*--callout-account/)

  await run('auth account edit AUTH --no-callout')
  expect((await json('auth account info AUTH')).callout).toBeUndefined()
})

test('the commands in docs/guides/callout.md work when they are pasted at once', async () => {
  const {options} = place()
  const [port] = await freePorts(1)
  const guide = readFileSync(join(ROOT, 'docs', 'guides', 'callout.md'), 'utf8')
  const [lines] = readCodeBlocks(guide)
  const pasted = lines!.join('\n').replaceAll('4333', String(port))
  const env = {NATS_SERVER_BIN: installedServer('newest')}

  const script = `set -e\ntrap 'kill $(jobs -p); wait' EXIT\n${pasted}\necho finished\nread -r`
  const shell = nats.startShell(script, {...options, env, stdin: ''})
  await shell.waitFor('stdout', /^finished$/m)
  await shell.waitFor('stdout', /kim from 127.0.0.1: admitted to APP/)
  await shell.waitFor('stderr', /Listening for logins/)
  shell.write('\n')
  expect(await shell.done).toMatchObject({code: 0})
})

test('a request is shown without the token, and a response with its verdict', async () => {
  const {home, run} = place()
  const server = newKey('server')
  const account = newKey('account')
  const write = (file: string, claims: object, key: typeof server) =>
    writeFileSync(join(home, file), signJwt({iss: '', sub: 'x', nats: claims} as never, key))

  const login = {client_info: {user: 'sesame'}, connect_opts: {auth_token: 'sesame'}}
  write('request', {type: 'authorization_request', ...login}, server)
  const user = {iss: '', sub: newKey('user').getPublicKey(), name: 'kim', aud: 'APP'}
  const jwt = signJwt({...user, nats: {type: 'user'}}, account)
  write('admitted', {type: 'authorization_response', jwt}, account)
  write('refused', {type: 'authorization_response', error: 'locked'}, account)

  const lines = ['jwt decode request', 'jwt decode request --json', 'auth explain request --json']
  expect((await run(...lines)).join()).not.toContain('sesame')
  const explained = await run('auth explain admitted', 'auth explain refused')
  expect(explained.join()).toMatch(/User: kim\n +Account: APP.*Error: locked/s)
})
