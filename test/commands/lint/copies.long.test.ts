// A mirror or source reads a work queue or an interest stream through a consumer of the server.
import {expect, test} from 'vitest'
import {leadsWithDeletion} from '#support/program/advice.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

type Finding = {object: string; command: string; ways: {text: string; command?: string}[]}

test('its consumer is behind while the leaf node is stopped, but not while it copies', async () => {
  const [port] = await freePorts(1)
  const startNode = (name: string, leafnodes: string) =>
    startServer({
      name,
      jetstream: true,
      config: `${ACCOUNTS}\njetstream {domain: ${name}}\nleafnodes {${leafnodes}}`,
    })
  const hub = await startNode('hub', `listen: "127.0.0.1:${port}"`)
  const leaf = await startNode(
    'leaf',
    `remotes: [{url: "nats://app:p@127.0.0.1:${port}", account: APP}]`,
  )
  const login = (url: string, user: string) => url.replace('://', `://${user}:p@`)
  const nats = hub.nats.on(() => login(hub.url, 'app'))
  const system = hub.nats.on(() => login(hub.url, 'sys'))
  const origin = await connectTo(login(hub.url, 'app'))
  const copy = await connectTo(login(leaf.url, 'app'))
  await until(async () => (await system.json('server info hub')).leafnodes === 1)

  const external = {api: '$JS.hub.API'}
  for (const name of ['JOBS', 'TASKS']) await origin.createStream(name, {retention: 'workqueue'})
  await copy.createStream('ARCHIVE', {sources: [{name: 'JOBS', external}]})
  await copy.createStream('SPARE', {subjects: [], mirror: {name: 'TASKS', external}})
  const store = (count: number) =>
    Promise.all(['jobs.a', 'tasks.a'].map((subject) => origin.storeNumbers(subject, count)))
  const isCopied = async (stream: string) =>
    (await nats.json(`stream info ${stream}`)).state.messages === 0
  const waitForCopies = () => until(async () => (await isCopied('JOBS')) && isCopied('TASKS'))
  const find = async (): Promise<Finding[][]> => {
    const results = [
      nats('lint --check behind --json'),
      system('server doctor --check behind --json'),
    ]
    return (await Promise.all(results)).map(({stdout}) => JSON.parse(stdout).findings)
  }
  await store(1)
  await waitForCopies()

  let isLoaded = true
  const load = (async () => {
    while (isLoaded) await store(2000)
  })()
  try {
    expect(await find()).toEqual([[], []])
    expect((await nats('stream report')).stderr).not.toContain('JS_')
  } finally {
    isLoaded = false
    await load
  }
  await waitForCopies()

  await leaf.stop()
  await until(
    async () =>
      !(await nats('consumer report --all-streams --json')).stdout.includes('"push_bound": true'),
  )
  await store(50)
  await until(async () => (await find()).every((findings) => findings.length === 2))
  for (const findings of await find()) {
    const sorted = findings.toSorted((a, b) => a.ways[0]!.text.localeCompare(b.ways[0]!.text))
    expect(sorted).toMatchObject(
      [
        ['JS_SRC_', 'ARCHIVE'],
        ['JS_MIRROR_', 'SPARE'],
      ].map(([consumer, name]) => ({
        severity: 'warning',
        object: expect.stringContaining(consumer!),
        evidence: expect.stringContaining('is 50 messages behind'),
        ways: [{text: expect.stringContaining(`the copy ${name} in domain leaf`)}],
      })),
    )
    for (const {command, ways} of findings) {
      expect([command, ways[0]!.text].some(leadsWithDeletion)).toBe(false)
    }
  }
})
