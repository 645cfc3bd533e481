import {connect} from '@nats-io/transport-node'
import {describe, expect, test} from 'vitest'
import {nkeyAuth, operatorAuth, secretFile, tokenAuth} from '#support/fixtures/auth.ts'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {nats} from '#support/run/cli.ts'
import {until} from '#support/servers/client.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import {SERVERS, type ServerVersion} from '#support/servers/versions.ts'

const accepted = {code: 0, stderr: ''}

describe.each(Object.keys(SERVERS) as ServerVersion[])('a server of version %s', (version) => {
  const probe = (url: string, ...args: string[]) =>
    nats(['pub', 'probe', '', '-q', '-s', url, ...args])

  test('accepts a token, also over a websocket', async () => {
    const [port] = await freePorts(1)
    const config = `${tokenAuth('s3cret')}\nwebsocket { port: ${port}, no_tls: true }\n`
    const server = await startServer({version, config})
    expect(await probe(server.url, '--token', 's3cret')).toMatchObject(accepted)
    expect(await probe(server.websocketUrl!, '--token', 's3cret')).toMatchObject(accepted)
    expect(await probe(server.url, '--token', 'bad')).toMatchObject({code: 4})
  })

  test('accepts credentials', async () => {
    const operator = operatorAuth()
    const server = await startServer({version, config: operator.config})
    const creds = async (text: string) =>
      probe(server.url, '--creds', await secretFile('some.creds', text))
    expect(await creds(operator.user().creds)).toMatchObject(accepted)
    expect(await creds(operator.revoked.creds)).toMatchObject({code: 4})
  })

  test('supports TLS with a client certificate', async () => {
    const authority = await certificateAuthority()
    const config = tlsConfig(await authority.issue('server'), {ca: authority.ca, verify: true})
    const server = await startServer({version, config})
    const {cert, key} = await authority.issue('client')
    expect(
      await probe(server.url, '--tlsca', authority.ca, '--tlscert', cert, '--tlskey', key),
    ).toMatchObject(accepted)
    expect(await probe(server.url, '--tlsca', authority.ca)).toMatchObject({code: 4})
    expect(await probe(server.url)).toMatchObject({code: 5})
  })

  test('accepts an nkey and a password, can deny a subject, and can be restarted while a command runs', async () => {
    const deny = {subscribe: {deny: ['no.sub']}}
    const {seed, publicKey} = nkeyAuth()
    const users = [{user: 'app', password: 'pw', permissions: deny}, {nkey: publicKey}]
    const server = await startServer({
      version,
      config: `authorization { users: ${JSON.stringify(users)} }`,
    })
    expect(await probe(server.url, '--nkey', await secretFile('user.nk', seed))).toMatchObject(
      accepted,
    )
    expect(await probe(server.url, '--user', 'app', '--password', 'no')).toMatchObject({code: 4})

    const login = ['-s', server.url, '--user', 'app', '--password', 'pw']
    expect(await nats(['sub', 'no.sub', ...login])).toMatchObject({code: 4})

    const sub = nats.start(['sub', 'x', '--raw', '--count', '1', ...login])
    const publisher = await connect({
      servers: server.url,
      user: 'app',
      pass: 'pw',
      maxReconnectAttempts: -1,
    })

    // Messages are lost until the command has subscribed.
    await until(() => {
      publisher.publish('x', 'probe')
      return sub.hasEnded
    })
    await publisher.close()
    expect(await sub.done).toMatchObject({code: 0, stdout: 'probe\n'})

    const watching = nats.start(['sub', 'x', ...login])
    await watching.waitFor('stderr', /Subscribing/)
    await server.restart()
    await watching.waitFor('stderr', />>> Reconnected/)
    watching.kill()
    expect(await watching.done).toMatchObject({code: 0})
  })
})
