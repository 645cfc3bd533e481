import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {listen, startConfigured, startWithOperator, stop} from '#support/fixtures/auth-callout.ts'
import {place} from '#support/fixtures/auth-store.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {CALLOUT_SUBJECT} from '#topics/auth/callout/response.ts'
import {signJwt} from '#topics/auth/jwt/jwt.ts'
import {getSeed, newKey} from '#topics/auth/jwt/nkeys.ts'

// Who gets access through `auth callout serve`, and what `auth callout watch` says about it.

const REFUSED = /Authorization Violation/i
const SERVE = 'serve --issuer issuer.nk --account APP'
/** The program prints the file `answer`. */
const PRINT = "--command 'cat answer' --command-timeout 20s"

/** The permissions that the server gave to a client. */
const permissionsOf = async ({nc}: Client) =>
  (await nc.request('$SYS.REQ.USER.INFO', '', {timeout: 20_000})).json<{
    data: {permissions?: object}
  }>().data.permissions

describe('with a configuration', () => {
  test('only no output, true or an object admits a client', async () => {
    const {home, url, start} = await startConfigured()
    await start(`${SERVE} ${PRINT}`)
    const logIn = (answer: string) => {
      writeFileSync(join(home, 'answer'), answer)
      return connectTo(url, {user: 'kim@example.com', pass: 'p'})
    }

    for (const answer of ['', 'true\n', '{}\n']) await logIn(answer)
    for (const answer of ['null\n', 'false\n', 'no\n']) {
      await expect(logIn(answer)).rejects.toThrow(REFUSED)
    }
  })

  test('a background process does not extend --command-timeout', async () => {
    const {home, url, start} = await startConfigured()
    const service = await start(`${SERVE} --command 'sh login.sh' --command-timeout 2s`)
    const logIn = (script: string) => {
      writeFileSync(join(home, 'login.sh'), script)
      return connectTo(url, {user: 'kim', pass: 'p'})
    }

    await expect(logIn('while echo; do sleep 0.1; done &')).rejects.toThrow(REFUSED)
    await service.waitFor('stdout', /more than 2s: a background process keeps its output open/)
    await logIn('sleep 3 >/dev/null 2>&1 &')
  })

  test('a client is disconnected at its expiry, and only then', async () => {
    const {home, url, start} = await startConfigured()
    await start(`${SERVE} ${PRINT}`)
    const logIn = (expiry: string) => {
      writeFileSync(join(home, 'answer'), JSON.stringify({expiry}))
      return connectTo(url, {user: 'kim', pass: 'p', reconnect: false})
    }

    const [long, short] = [await logIn('1h'), await logIn('2s')]
    await until(() => short.nc.isClosed())
    expect(String(await short.nc.closed())).toMatch(/expired/i)
    await long.nc.flush()
  })

  test('a request that expired while the service was suspended is skipped', async () => {
    const {home, url, start} = await startConfigured({timeout: 2})
    const service = await start(`${SERVE} --command "sh -c 'cat >>asked'"`, {alone: true})

    service.kill('SIGSTOP')
    await expect(connectTo(url, {user: 'early', pass: 'p'})).rejects.toThrow()
    // The time in the request is rounded down to seconds.
    const expired = Date.now() + 1000
    await until(() => Date.now() > expired)
    service.kill('SIGCONT')

    await connectTo(url, {user: 'kim', pass: 'p'})
    await service.waitFor('stdout', /early .*refused: the request has expired/)
    expect(readFileSync(join(home, 'asked'), 'utf8')).not.toContain('early')
  })

  test('a client is not shown as admitted if the program outlasts the server', async () => {
    const {url, start} = await startConfigured({timeout: 1})
    const service = await start(`${SERVE} --command 'sleep 2.1' --command-timeout 20s`)
    await expect(connectTo(url, {user: 'kim', pass: 'p'})).rejects.toThrow()
    await service.waitFor('stdout', /\n/)
    expect(service.stdout()).toMatch(/kim .*refused .*the request has expired/)
  })
})

describe('a request', async () => {
  // Without a callout, so that the test can send the requests.
  const {url} = await startServer()
  const {nc} = await connectTo(url)
  const {home, options} = place()
  const [issuer, server] = [newKey('account'), newKey('server')]
  writeFileSync(join(home, 'issuer.nk'), getSeed(issuer))
  const service = await listen(`auth callout ${SERVE} --allow-all --server ${url}`, options)

  const nats = {
    type: 'authorization_request' as const,
    user_nkey: newKey('user').getPublicKey(),
    server_id: {id: server.getPublicKey()},
  }
  const claims = {iss: '', sub: issuer.getPublicKey(), nats}
  const genuine = signJwt(claims, server)
  const byOther = signJwt(claims, newKey('server'))
  const ask = (request: string) => nc.request(CALLOUT_SUBJECT, request, {timeout: 20_000})

  test.each([
    ['another server', byOther, /it is not signed by its server/],
    ['an account', signJwt(claims, issuer), /signed with the wrong type of key/],
    ['nobody', genuine.replace(/[^.]+$/, byOther.split('.')[2]!), /signature .* is not valid/],
  ])('signed by %s is not answered', async (_, request, warning) => {
    const answers: unknown[] = []
    ask(request).then(
      (answer) => answers.push(answer),
      () => {},
    )
    await ask(genuine)
    expect(answers).toEqual([])
    await service.waitFor('stderr', warning)
  })

  test.each([-3600, 3600])(
    'is answered if the clock of the server differs by %is',
    async (offset) => {
      const iat = Math.floor(Date.now() / 1000) + offset
      const [head] = genuine.split('.')
      const body = {
        ...claims,
        iss: server.getPublicKey(),
        iat,
        exp: iat + 2,
        nats: {...nats, version: 2},
      }
      const text = `${head}.${Buffer.from(JSON.stringify(body)).toString('base64url')}`
      const request = `${text}.${Buffer.from(server.sign(Buffer.from(text))).toString('base64url')}`

      // For longer than a request lasts, so that the start of the service proves nothing.
      const end = Date.now() + (offset < 0 ? 2500 : 0)
      await until(async () => (await ask(request)) && Date.now() >= end)
      expect(service.stdout()).not.toContain('refused')
    },
  )
})

describe('in operator mode', async () => {
  const {home, run, start, logIn} = await startWithOperator(
    'auth account keys add APP own --pub-allow user.{{name()}}.> --pub-allow $SYS.REQ.USER.INFO',
    'auth account keys add APP shared --pub-allow orders.>',
  )
  const as = (user: string) => logIn({user, pass: 'p'})
  const answer = (grant: object) => writeFileSync(join(home, 'answer'), JSON.stringify(grant))

  test('a client gets the permissions and the expiry that the program prints', async () => {
    await start(`serve --account APP ${PRINT}`)
    const [pub, sub] = [{allow: ['a', '$SYS.REQ.USER.INFO']}, {deny: ['b']}]
    answer({permissions: {pub, sub}})
    expect(await permissionsOf(await as('kim'))).toMatchObject({
      publish: {allow: expect.arrayContaining(pub.allow)},
      subscribe: sub,
    })

    answer({expiry: '2s'})
    const {nc} = await as('kim')
    await until(() => nc.isClosed())
    expect(String(await nc.closed())).toMatch(/expired/i)
  })

  test('a name in the subjects of a role has to be one literal token', async () => {
    await start(`serve --account APP --key own ${PRINT}`)
    const subjects = async (client: Promise<Client>) =>
      JSON.stringify(await permissionsOf(await client))

    answer({})
    for (const name of ['kim', 'kim-lee_2@home', 'jürgen']) {
      expect(await subjects(as(name))).toContain(`user.${name}.>`)
    }
    for (const name of ['*', '>', 'kim.a', 'kim@example.com', 'a b', '{{subject()}}']) {
      await expect(as(name), name).rejects.toThrow(REFUSED)
    }
    await expect(logIn({token: 't'})).rejects.toThrow(REFUSED)

    answer({name: 'u17'})
    expect(await subjects(as('kim@example.com'))).toContain('user.u17.>')
    expect(await subjects(logIn({token: 't'}))).toContain('user.u17.>')
    answer({name: 'kim@example.com'})
    expect(await subjects(as('kim@example.com'))).toContain('user.kim@example.com.>')
    for (const name of ['*', 'kim.*', 'kim.', 'kim..a']) {
      answer({name})
      await expect(as('kim'), name).rejects.toThrow(REFUSED)
    }
  })

  test('a role that does not use the name takes any', async () => {
    await start('serve --account APP --key shared --allow-all')
    await Promise.all([as('kim.lee@example.com'), as('Kim Lee'), logIn({token: 't'})])
  })

  test('watch prints "admitted" only if the server has the account', async () => {
    await run('auth account add NEW --defaults')
    await start(`serve ${PRINT}`)
    const watcher = await start('watch')

    answer({account: 'NEW'})
    await expect(as('kim')).rejects.toThrow(REFUSED)
    answer({account: 'APP'})
    await as('lee')
    await watcher.waitFor('stdout', /lee .*admitted to APP/)

    const output = await stop(watcher)
    expect(output).toMatch(/kim .*refused for NEW.*nats auth account push/)
    expect(output.match(/admitted|refused/g)).toHaveLength(2)
  })
})

test('watch prints the verdict on a client that logged in just before it is stopped', async () => {
  const {url, start} = await startConfigured()
  await start(`${SERVE} --allow-all`)
  const watcher = await start('watch')
  await connectTo(url, {user: 'kim', pass: 'p'})
  expect(await stop(watcher)).toMatch(/kim .*admitted to APP/)
})
