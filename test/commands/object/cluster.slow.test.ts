import {randomBytes} from 'node:crypto'
import {mkdirSync, readFileSync, writeFileSync} from 'node:fs'
import {writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {until} from '#support/servers/client.ts'
import {objectsOn, sha256} from '#support/servers/objects.ts'
import {startCluster} from '#support/servers/server.ts'

const MB = 1024 * 1024
const servers = await startCluster(3)
const {nats} = servers
const objects = await objectsOn(servers.url)
const leaderOf = async (bucket: string) => {
  const {cluster} = await objects.client.api(`STREAM.INFO.OBJ_${bucket}`)
  return servers.find(({name}) => name === cluster.leader)!
}
const stepDown = (bucket: string) => objects.client.api(`STREAM.LEADER.STEPDOWN.OBJ_${bucket}`)
const cwd = temporaryFolder()

const CHUNKS = 64
const data = randomBytes(8 * MB)
writeFileSync(join(cwd, 'big'), data)
const create = (bucket: string) =>
  objects.client.create(`OBJ_${bucket}`, () => objects.create(bucket, {replicas: 3}))
await create('R3')

/** Waits until an upload that is not in `before` has more than 20 stored chunks. */
async function waitForUpload(before: {[nuid: string]: number}): Promise<void> {
  await until(
    async () =>
      Object.entries(await chunks()).some(([nuid, count]) => !(nuid in before) && count > 20),
    60_000,
  )
}
const chunks = (): Promise<{[nuid: string]: number}> => objects.chunks('R3').catch(() => ({}))
const digestOf = async (name: string) =>
  sha256((await nats(`object cat R3 ${name}`, {timeout: 100_000})).raw)

test.each([
  ['steps down', () => stepDown('R3')],
  ['restarts', async () => (await leaderOf('R3')).restart()],
])(
  'put stores whole objects when the leader %s',
  async (_, disturb) => {
    let before = await chunks()
    const pipe = nats.start('object put R3 --name pipe -f --json', {
      stdin: data.subarray(0, 4 * MB),
      timeout: 110_000,
    })
    await waitForUpload(before)

    const disturbed = disturb()
    pipe.write(data.subarray(4 * MB))
    pipe.end()
    const [{stdout, stderr, code}] = await Promise.all([pipe.done, disturbed])

    // A pipe cannot be read again: if the order of its chunks is lost, the upload fails and leaves
    // no chunks.
    if (code === 0) expect(await digestOf('pipe')).toBe(sha256(data))
    else expect(stderr).toMatch(/may or may not be stored|later messages are stored|another order/)

    before = await chunks()
    const file = nats.start('object put R3 big -f --json', {cwd, timeout: 110_000})
    await waitForUpload(before)
    const [again] = await Promise.all([file.done, disturb()])
    expect(again.code, again.stderr).toBe(0)
    expect(await digestOf('big')).toBe(sha256(data))

    const wanted = [code === 0 && JSON.parse(stdout).nuid, JSON.parse(again.stdout).nuid].filter(
      Boolean,
    )
    await until(async () => {
      const left = await chunks()
      return Object.keys(left).length > 0 && wanted.every((nuid) => left[nuid] === CHUNKS)
    })
  },
  240_000,
)

test('cat continues when the leader restarts', async () => {
  await create('GET')
  const data = randomBytes(12 * MB)
  await objects.put('GET', 'big', data)
  const folder = temporaryFolder()
  const script = 'mkfifo gate; nats object cat GET big | { head -c 1000000; cat gate; cat; }'
  const slow = nats.startShell(script, {cwd: folder, timeout: 110_000})
  await until(() => slow.stdout().length > 500_000)

  const restarted = (await leaderOf('GET')).restart()
  // Let `cat gate` end, so that the rest of the output is read. Opening the FIFO waits for its
  // reader.
  await writeFile(join(folder, 'gate'), '')
  expect(sha256((await slow.whole()).raw)).toBe(sha256(data))
  await restarted
})

test('sync reports files that it cannot store while the leader restarts, and the next sync stores them', async () => {
  await create('SYNC')
  const folder = temporaryFolder()
  const names = Array.from({length: 24}, (_, i) => `file-${i}`)
  mkdirSync(join(folder, 'from'))
  for (const name of names) writeFileSync(join(folder, 'from', name), randomBytes(MB / 8))
  const running = nats.start('object sync from SYNC', {cwd: folder, timeout: 110_000})
  await running.waitFor('stdout', /put file/)

  const restarted = (await leaderOf('SYNC')).restart()
  const {code, stderr} = await running.done

  // Files that could not be stored are reported, and stored by the next sync.
  expect([0, 9], stderr).toContain(code)
  await restarted
  await until(
    async () => (await nats('object sync from SYNC', {cwd: folder, timeout: 110_000})).code === 0,
  )
  expect((await nats('object sync to SYNC --down', {cwd: folder, timeout: 110_000})).code).toBe(0)

  for (const name of names) {
    expect(sha256(readFileSync(join(folder, 'to', name)))).toBe(
      sha256(readFileSync(join(folder, 'from', name))),
    )
  }
})
