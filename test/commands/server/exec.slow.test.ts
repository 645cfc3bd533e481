import {expect, test} from 'vitest'
import {nats} from '#support/run/cli.ts'
import {installedServer} from '#support/servers/versions.ts'
import {expectAnyLogin, expectBothAccounts} from './inside-exec.ts'

const env = {NATS_SERVER_BIN: installedServer('newest')}
const CLUSTER = ['--cluster', '3']

test('starts a cluster', async () => {
  const {stdout, code} = await nats("server exec --cluster 3 -- sh -c 'echo $NATS_URL'", {env})
  expect(stdout.trim().split(',')).toHaveLength(3)
  expect(code).toBe(0)
})

test('streams and the system account are available', () => expectBothAccounts(CLUSTER))

test('other clients connect with any login', () => expectAnyLogin('newest', CLUSTER))
