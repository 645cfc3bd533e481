import {expect} from 'vitest'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {follow} from '#support/run/follow.ts'
import {connectTo, type ToStore} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'
import type {ServerVersion} from '#support/servers/versions.ts'

/** The version before the first backup, and after it. */
export type Setting = {before: ServerVersion; after: ServerVersion; replicas: number}

/** The subjects of streams that get messages during each backup. The twins differ in these. */
export const TRAFFIC = ['traffic', 'queue']

async function startServers(version: ServerVersion, replicas: number, store = temporaryFolder()) {
  const servers =
    replicas > 1
      ? await startCluster(replicas, {version})
      : [await startServer({version, args: ['--jetstream', '--store_dir', store]})]
  const {url, nats} = servers[0]!
  return {servers, store, nats, client: await connectTo(url)}
}

/** One of the two accounts, with what the test has seen of it. */
export async function startTwin({before, after, replicas}: Setting) {
  let place = await startServers(before, replicas)
  const cwd = temporaryFolder()
  let traffic = 0
  const nats = (line: string) => place.nats(line, {cwd})
  const api = (subject: string, payload?: object) => place.client.api(subject, payload)
  const listStreams = async () => (await api('STREAM.LIST')).streams

  async function replaceServers(store?: string) {
    await place.client.nc.close()
    await Promise.all(place.servers.map((server) => server.stop()))
    place = await startServers(after, replicas, store)
  }

  const isCurrent = ({cluster}: Pick<StreamInfo, 'cluster'>) =>
    replicas === 1 ||
    (cluster?.leader &&
      !cluster.desired &&
      cluster.replicas?.filter(({current}) => current).length === replicas - 1)

  /** Finds a replica that is behind, or a mirror or source that is not connected. */
  async function findUnready() {
    const {streams, missing} = await api('STREAM.LIST')
    for (const info of streams) {
      const origins = [info.mirror ?? [], info.sources ?? []].flat()
      if (!isCurrent(info) || origins.some(({active}) => active < 0)) return info
      const listed = await api(`CONSUMER.LIST.${info.config.name}`)
      if (listed.missing || !listed.consumers?.every(isCurrent)) return listed
    }
    return missing
  }
  const waitUntilReady = () =>
    expect.poll(findUnready, {timeout: 100_000, interval: 200}).toBeUndefined()

  async function restart() {
    if (replicas === 1) {
      await replaceServers(place.store)
    } else {
      await waitUntilReady()
      for (const {config} of await listStreams()) await api(`STREAM.LEADER.STEPDOWN.${config.name}`)
    }
    await waitUntilReady()
  }

  /** Publishes to the streams of `traffic` until the work is done. */
  async function underTraffic<T>(work: Promise<T>): Promise<T> {
    let isDone = false
    const done = work.finally(() => {
      isDone = true
    })
    while (!isDone) await store(TRAFFIC.map((subject) => ({subject, body: `traffic-${traffic++}`})))
    return done
  }

  async function restoreAndFollow(folder: string, flags: string, code: number) {
    const result = await nats(`backup restore account '${folder}' ${flags}`)
    expect(result.code, result.stderr).toBe(code)
    const advice = result.stderr.split('before applications start:\n')[1]?.match(/^ {2}nats .*/gm)
    if (replicas === 1) expect(advice).toBeUndefined()
    for (const line of advice ?? []) await follow(place.nats, line.trim())
    return result
  }

  /**
   * Restores a backup on empty servers, follows the advice, and returns the other warnings.
   *
   * @param taken a subject that another stream has at first, so that the restore has to be repeated
   */
  async function restore(taken?: string): Promise<string[]> {
    const folder = temporaryFolder()
    const saved = await underTraffic(nats(`backup account '${folder}' --force`))
    expect(saved.code).toBe(0)
    expect(saved.stderr).not.toContain('WARNING')
    await replaceServers()

    let stderr = ''
    if (taken) {
      await place.client.createStream('STOPGAP', {subjects: [taken]})
      stderr = (await restoreAndFollow(folder, '', 9)).stderr
      await api('STREAM.DELETE.STOPGAP')
    }
    stderr += (await restoreAndFollow(folder, '--skip-existing', 0)).stderr
    await waitUntilReady()
    return [...new Set(stderr.match(/WARNING: (?!after a restore with several replicas).*/g))]
  }

  async function readBodies(stream: string): Promise<string[]> {
    const {code, stdout} = await nats(`stream cat ${stream} --raw`)
    expect(code).toBe(0)
    return stdout.split('\n').filter(Boolean).sort()
  }

  const store = (messages: ToStore[]) => place.client.store(messages)
  /** The bodies that workers took out of the work queue. */
  const finished: string[] = []
  return {cwd, nats, api, listStreams, store, readBodies, restart, restore, finished}
}

export type Twin = Awaited<ReturnType<typeof startTwin>>
