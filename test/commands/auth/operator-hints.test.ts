import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {jetstream} from '@nats-io/jetstream'
import {Kvm} from '@nats-io/kv'
import {credsAuthenticator} from '@nats-io/nats-core'
import {expect, test} from 'vitest'
import {startOperator} from '#support/fixtures/auth-operator.ts'
import {ROOT} from '#support/program/build.ts'
import {connectTo} from '#support/servers/client.ts'

const {home, run, fails, json, rewrite, server, push, options} = await startOperator({
  jetstream: true,
})
const as = (name: string) => `--no-context --server ${server.url} --creds ${name}.creds`
const add = (name: string, flags: string) =>
  run(
    `auth account add ${name} ${flags}`,
    `auth user add u ${name} --defaults --credential ${name}.creds`,
  )

test('hints name a missing push, and storage that the server cannot grant', async () => {
  await add('HUGE', '--js-disk 900000GB')
  await fails(`rtt ${as('HUGE')}`, 4, 'a new account or signing key must be pushed')
  await run(push('HUGE'))
  await fails(`stream ls ${as('HUGE')}`, 7, 'more than the server can grant')
})

test('a client library lists the keys of a bucket that is shared as in the guide', async () => {
  await add('SHOP', '--jetstream')
  await add('BUYER', '--defaults')
  const guide = readFileSync(join(ROOT, 'docs/guides/auth.md'), 'utf8')
  await run(...guide.match(/auth account \w+ports .*CONFIG.*/g)!, push('SHOP'), push('BUYER'))
  await run(`kv add CONFIG ${as('SHOP')}`, `kv put CONFIG theme dark ${as('SHOP')}`)

  const authenticator = credsAuthenticator(readFileSync(join(home, 'BUYER.creds')))
  const inbox = '_INBOX.KV_CONFIG'
  const {nc} = await connectTo(server.url, {authenticator, inboxPrefix: inbox})
  const bucket = await new Kvm(jetstream(nc, {apiPrefix: 'shop', watcherPrefix: inbox})).open(
    'CONFIG',
  )
  const keys: string[] = []
  for await (const key of await bucket.keys()) keys.push(key)
  expect(keys).toEqual(['theme'])
})

test('the restore of an account explains a missing tier', async () => {
  await add('PLAIN', '--jetstream')
  await add('TIERED', '--js-tier 3 --js-disk 10MB')
  await run(push('PLAIN'), push('TIERED'))
  await run(`kv add K ${as('PLAIN')}`, `backup account saved --force ${as('PLAIN')}`)
  const {stdout} = await server.nats(`backup restore account saved ${as('TIERED')}`, options)
  expect(stdout).toContain('limits only for a replica count of 3: set --replicas 3')
})

test('auth check reports JetStream on the system account, and its command ends that', async () => {
  rewrite(({nats}) => Object.assign(nats.limits, {disk_storage: -1}), 'SYSTEM')
  const check = async () => (await server.nats('auth check', options)).stdout
  const [line] = /auth account edit SYSTEM.*/.exec(await check())!
  await json(line)
  expect(await check()).not.toContain('has JetStream')
})
