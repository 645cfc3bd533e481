// The cluster loses a server during a restore. After the advice, it has the stream of the original.
import {describe, expect, test} from 'vitest'
import {RESTORE_CHUNK, RESTORE_END} from '#support/proxies/pause.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {waitForPlacement} from '#support/servers/server.ts'
import {COUNT, followHint, saveOriginal, startHeldRestore, useStream} from './failover.ts'

// An interest stream loses its messages with its consumer.
const {nats: original, folder} = await saveOriginal({retention: 'interest'})
const expected = await useStream(original)

describe.each(['receiver', 'metaLeader', 'connected'] as const)('the loss of %s', (role) => {
  test.each([
    ['before the first chunk', RESTORE_CHUNK],
    ['after the last chunk', RESTORE_END],
  ])('%s', async (_, point) => {
    const restore = await startHeldRestore(folder, point)
    const {app, appUrl, servers} = restore
    await restore[role].kill()
    restore.resume()
    const {code, stderr} = await restore.running.done
    await restore[role].restart()

    if (code !== 0) {
      await waitForPlacement(appUrl, 3)
      await followHint(app, stderr)
      const second = await app(restore.line)
      expect(second.code, stderr + second.stderr).toBe(0)
    }
    // Only what the cluster has recorded survives this.
    for (const server of servers) await server.restart()
    expect(await useStream(app), stderr).toBe(expected)
  })

  test('right after the command', async () => {
    const restore = await startHeldRestore(folder, RESTORE_END)
    restore.resume()
    const {code, stderr} = await restore.running.done
    await restore[role].kill()

    expect(code, stderr).toBe(0)
    expect(stderr).not.toContain('WARNING')
    expect(await useStream(restore.app)).toBe(expected)
  })
})

test.each([
  [{retention: 'limits'}, 2 * COUNT],
  [{retention: 'interest'}, 0],
  [{max_msgs: COUNT}, COUNT],
])('new messages are not taken for the restored ones, with %j', async (config, kept) => {
  const saved = await saveOriginal(config)
  const restore = await startHeldRestore(saved.folder, RESTORE_END)
  const {app, appUrl, receiver} = restore
  await receiver.kill()
  await (await connectTo(appUrl)).storeDuringFailover('s.a', 2 * COUNT)
  restore.resume()

  const {code, stdout, stderr} = await restore.running.done
  expect(code, stderr).toBe(9)
  expect(stdout).not.toContain('Restored')
  await receiver.restart()
  await waitForPlacement(appUrl, 3)
  // A replica that is catching up can still deliver a message that the limit has removed.
  const {api} = await connectTo(appUrl)
  await until(async () => {
    const {replicas = []} = (await api('STREAM.INFO.S')).cluster
    return replicas.filter((peer: {current: boolean}) => peer.current).length === 2
  })
  const published = (await followHint(app, stderr)).split('\n').filter(Boolean)
  expect(published).toHaveLength(kept)
  expect((await app(restore.line)).code).toBe(0)
  expect(await useStream(app)).toBe(await useStream(saved.nats))
})
