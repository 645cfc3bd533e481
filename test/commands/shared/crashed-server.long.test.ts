import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {prepareOutage} from '#support/servers/outage.ts'

test('after a crash, nothing counts as empty or as copied', async () => {
  const {app, client, victim, onVictim, addConsumer, fail} = await prepareOutage()
  const cwd = temporaryFolder()
  await client.createStream('KV_CONFIG', {...onVictim, subjects: ['$KV.CONFIG.>']})
  await client.storeNumbers('$KV.CONFIG.a', 50)
  await client.createStream('SAVED')
  await app.json('backup stream SAVED saved', {cwd})
  await client.api('STREAM.DELETE.SAVED')
  await addConsumer('WORKER')
  await fail('crash')

  const remove = (stream: string) => `stream cluster peer-remove ${stream} ${victim.name}`
  const [found, preview] = await Promise.all([
    app('stream find --empty --names'),
    app('kv del CONFIG --dry-run'),
    app.fails(`${remove('KV_CONFIG')} --yes`, 6, 'may have the only copy'),
    app.fails(`${remove('THREE')} --dry-run`, 10, 'lose their position: WORKER'),
    app.fails('backup restore stream saved --dry-run', 10, 'source it: KV_CONFIG', {cwd}),
    app.fails('export THREE', 9, 'THREE > WORKER cannot be reached'),
  ])
  expect(found).toMatchObject({code: 9, stdout: 'THREE\n'})
  expect(preview.stdout).toContain('(offline or slow, content unknown)')
})

test('peer-remove repairs a stream whose leader has crashed, and keeps the other replica', async () => {
  const {app, client, servers} = await prepareOutage()
  await client.createStream('PAIR', {num_replicas: 2})
  const {cluster} = await client.api('STREAM.INFO.PAIR')
  const [other] = cluster.replicas
  const url = servers.find(({name}) => name === other.name)!.url.replace('://', '://app:p@')
  await servers.find(({name}) => name === cluster.leader)!.kill()

  const nats = app.on(() => url)
  await nats.fails(`stream cluster peer-remove PAIR ${other.name}`, 1, 'it has no leader')
  expect(await nats(`stream cluster peer-remove PAIR ${cluster.leader}`)).toMatchObject({code: 0})
})
