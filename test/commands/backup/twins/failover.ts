import {expect} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startPausingProxy} from '#support/proxies/pause.ts'
import type {Nats} from '#support/run/cli.ts'
import {follow} from '#support/run/follow.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {findMetaLeader, startSystem} from '#support/servers/system.ts'

export const COUNT = 30

/** Saves the stream S of a single server, with its consumer W. */
export async function saveOriginal(config: object) {
  const {nats, url} = await startServer({jetstream: true})
  const {createStream, storeNumbers} = await connectTo(url)
  const folder = temporaryFolder()
  await createStream('S', config)
  await nats('consumer add S W --pull --defaults')
  await storeNumbers('s.a', COUNT)
  await nats.each(['consumer next S W --count 5', `backup stream S '${folder}'`])
  return {nats, folder}
}

/** What an application gets from S, after it has published one more message. */
export async function useStream(nats: Nats): Promise<string> {
  await until(async () => (await nats('pub -J s.a last -H Nats-Msg-Id:1 --timeout 2s')).code === 0)
  await until(async () => (await nats('consumer info S W --timeout 2s')).code === 0)
  const {code, stdout, stderr} = await nats('stream cat S --consumer W --raw')
  expect(code, stderr).toBe(0)
  return stdout
}

/** Starts a cluster, and a restore with three replicas that a proxy holds at `point`. */
export async function startHeldRestore(folder: string, point: RegExp) {
  const system = await startSystem()
  const metaLeader = await findMetaLeader(system)
  const connected = system.servers.find((server) => server !== metaLeader)!

  const line = `backup restore stream '${folder}' --replicas 3`
  const proxy = await startPausingProxy(connected, point)
  const env = {NATS_URL: proxy.url.replace('://', '://app:p@'), NATS_TIMEOUT: '3s'}
  const running = system.app.start(line, {env})
  await proxy.paused
  const receiver = system.servers.find((server) => server.log().includes('Starting restore'))!
  return {...system, line, running, resume: proxy.resume, metaLeader, connected, receiver}
}

/** Runs the commands of a hint that save messages or delete the stream, and returns those saved. */
export async function followHint(nats: Nats, stderr: string): Promise<string> {
  const [, save, folder] = /`nats (backup stream S (.*?))`/.exec(stderr) ?? []
  const cwd = temporaryFolder()
  if (save) expect(await nats(save, {cwd})).toMatchObject({code: 0})
  const saved = save ? (await nats(`stream cat ./${folder} --json`, {cwd})).stdout : ''
  const [removal] = /nats stream rm \w+/.exec(stderr) ?? []
  if (removal) await follow(nats, removal)
  return saved
}
