import {expect, test} from 'vitest'
import type {Nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {startSystem} from '#support/servers/system.ts'

const {servers, nats, app, appUrl} = await startSystem()

/** Waits until a check has this result. */
const finds = (program: Nats, line: string, code: number, found: RegExp) =>
  expect
    .poll(() => program(`server check ${line} --timeout 8s`), {timeout: 50_000, interval: 500})
    .toMatchObject({code, stdout: expect.stringMatching(found), stderr: ''})

test('checks a complete cluster, and one without a server', async () => {
  const {createStream} = await connectTo(appUrl)
  await createStream('R3', {num_replicas: 3})
  await createStream('COPY', {subjects: [], mirror: {name: 'R3'}})
  const replicas =
    'stream --stream R3 --peer-expect 3 --peer-lag-critical 10 --peer-seen-critical 2s'
  const meta = 'meta --expect 3 --lag-critical 100 --seen-critical 2s'

  await finds(
    app,
    replicas,
    0,
    /^OK R3 OK:3 peers OK:replicas are current OK:replicas are active \|/,
  )

  await finds(
    app,
    'stream --stream COPY --lag-critical 10 --seen-critical 1h',
    0,
    /OK:sources are current OK:sources are active/,
  )

  await finds(
    app,
    'jetstream --replica-seen-critical 10s',
    0,
    /^OK JetStream .* replicas_ok=2 .* replicas_fail=0\n$/,
  )
  await finds(nats, meta, 0, /^OK JetStream Meta Cluster OK:3 peers led by N\d /)
  await finds(nats, meta.replace('3', '4'), 2, /Crit:3 peers of expected 4 led by N\d /)

  const {leader} = await nats
    .json('server request jetstream --leader')
    .then(({data}) => data.meta_cluster)
  const lost = servers.find(({name}) => name !== leader)!
  await lost.kill()

  // If the server led the stream, the new leader has never seen it.
  await finds(app, replicas, 2, new RegExp(`1 replica not seen: ${lost.name} (for|ever) `))
  await finds(
    app,
    'jetstream --replica-seen-critical 2s',
    2,
    /Crit:1 stream with a replica that is silent: R3 .* replicas_not_seen=1 /,
  )

  // A killed server is reported as offline only after a while.
  const gone = `Crit:${lost.name} is (offline|not current) Crit:1 server not seen: ${lost.name} (for|ever) .*peer_inactive=1 `
  await finds(nats, meta, 2, new RegExp(gone))
  await finds(nats, `server --name ${lost.name}`, 2, /^CRITICAL N\d Crit:/)
})
