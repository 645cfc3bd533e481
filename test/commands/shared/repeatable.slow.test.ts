// --update, --ignore-not-found and --pattern on a cluster.
import {expect, test} from 'vitest'
import {startSystem, stopAndAnnounce} from '#support/servers/system.ts'

const system = await startSystem()
const {app} = system

/** Runs a line in several jobs at once, which must all succeed. */
async function runTogether(line: string) {
  const results = await Promise.all(Array.from({length: 4}, () => app(line)))
  for (const {code, stderr} of results) expect(code, `${line}: ${stderr}`).toBe(0)
}

test('jobs that set up and clean up at once all succeed', async () => {
  for (const value of [5, 6]) {
    await runTogether(`stream add S --subjects s --replicas 3 --max-msgs ${value} --update`)
    await runTogether(`consumer add S C --pull --max-deliver ${value} --update`)
    await runTogether(`kv add K --replicas 3 --history ${value} --update`)
    await runTogether(`object add O --replicas 3 --ttl ${value}d --update`)
  }
  expect((await app.json('stream info S')).config.max_msgs).toBe(6)
  expect((await app.json('consumer info S C')).config.max_deliver).toBe(6)

  const entries = Array.from({length: 2000}, (_, i) => `{"key":"tmp.${i}","value":"x"}\n`)
  await app('kv import K', {stdin: entries.join('')})
  await runTogether('kv del K --pattern tmp.> --force')
  // Each job writes a marker for all keys that it has listed.
  expect(await app('kv ls K --names')).toMatchObject({code: 0, stdout: ''})
  expect((await app.json('stream info KV_K')).state.num_subjects).toBe(2000)

  for (const line of ['consumer rm S C', 'stream rm S', 'kv del K', 'object del O']) {
    await runTogether(`${line} --force --ignore-not-found`)
  }
  expect((await app('stream ls --names')).stdout).toBe('')
})

test('a stream whose server is down is not missing', async () => {
  await app.each([
    'stream add DOWN --subjects down --tag az:N3',
    'consumer add DOWN C --pull',
    'kv add DOWN --tags az:N3',
    'object add DOWN --tags az:N3',
  ])
  await stopAndAnnounce(system, system.servers[2]!)

  // With --force, the cluster deletes a whole stream or consumer without that server.
  const lines = [
    'stream rm DOWN',
    'stream rm DOWN GONE',
    'consumer rm DOWN C',
    'kv del DOWN',
    'kv del DOWN key --force',
    'kv del DOWN --pattern > --force',
    'object del DOWN',
    'object del DOWN name --force',
  ]
  await Promise.all(
    lines.map(async (line) => {
      const {code, stderr} = await app(`${line} --ignore-not-found --timeout 2s`)
      expect(stderr, line).not.toMatch(/Nothing to delete.*DOWN/)
      expect(code, line).not.toBe(0)
    }),
  )
})
