import {join} from 'node:path'
import {credsAuthenticator} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {operatorAuth, secretFile} from '#support/fixtures/auth.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

test('ACCOUNTS_001: limits of an account that has a JWT', async () => {
  const auth = operatorAuth({conn: 2, subs: 3})
  const {nats: program, url} = await startServer({config: auth.config, jetstream: true})
  const authenticator = credsAuthenticator(Buffer.from(auth.user().creds))

  for (const subjects of [['a'], ['a', 'b', 'c']]) {
    const client = await connectTo(url, {authenticator})
    for (const subject of subjects) await client.listen(subject)
  }

  const path = join(temporaryFolder(), 'operator.zip')
  const creds = await secretFile('sys.creds', auth.systemUser().creds)
  await program.json([
    'audit',
    'gather',
    '--no-server-profiles',
    '--creds',
    creds,
    '--output',
    path,
  ])

  const {stdout, code} = await nats(['audit', 'analyze', path])
  expect(code).toBe(0)
  expect(stdout).toMatch(
    /\[WARN\] \[ACCOUNTS_001\] .*\n - A\w+: 2 of 2 \(100%\) connections\n - A\w+: 3 of 3 \(100%\) subscriptions\n\n/,
  )
})

test('audit checks lists the checks with their thresholds', async () => {
  const {stdout} = await nats('audit checks')
  expect(stdout).toContain(
    '│ cluster   │ CLUSTER_003   │ Number of HA assets is below a given threshold ',
  )
  expect(stdout).toContain('│ tls_expire_critical (7), tls_expire_warning (30) │')

  const checks = await nats.json('audit checks')
  expect(checks).toHaveLength(21)
  expect(checks[0].configuration.connections).toMatchObject({
    key: 'connections',
    check: 'ACCOUNTS_001',
    default: 90,
    unit: '%',
  })
})

testRefusals('audit analyze', [
  ['', 'give an archive, or a report with --load'],
  ['a.zip --load a.json', 'give an archive, or a report with --load'],
  ['a.zip --skip NOSUCH', 'NOSUCH'],
  ['a.zip --json --markdown', 'contradict'],
])
