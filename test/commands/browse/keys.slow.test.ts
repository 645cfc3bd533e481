import {stripVTControlCharacters} from 'node:util'
import {beforeAll, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {Viewer} from '#support/run/screen.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {type System, startSystem} from '#support/servers/system.ts'
import {KEYS} from '#topics/browse/view.ts'

// No key deletes, consumes or changes anything without announcing it.

let system: System
let client: Client

beforeAll(async () => {
  system = await startSystem()
  client = await connectTo(system.appUrl)
  await client.createStream('WORK', {retention: 'workqueue', num_replicas: 3})
  await client.storeNumbers('work.x', 5)

  await system.app.each([
    // Without a pending message, W would soon have "no active client", and move to the top.
    'consumer add WORK W --filter work.x --pull --ack explicit --wait 1h --defaults',
    'consumer next WORK W --no-ack',
    'consumer add WORK PAUSED --filter work.none --pull --ack explicit --pause 1h --defaults',
    'kv add CONFIG --replicas 3',
    'kv put CONFIG theme dark',
    'object add FILES --replicas 3',
  ])
  await system.app('object put FILES --name report.txt', {stdin: 'hello'})
})

/** Everything that a key could change. */
async function state(): Promise<unknown> {
  const streams = []
  for (const name of ['WORK', 'KV_CONFIG', 'OBJ_FILES']) {
    const {config, state, cluster} = await client.api(`STREAM.INFO.${name}`)
    streams.push({config, state, leader: cluster.leader})
  }

  const {consumers} = await client.api('CONSUMER.LIST.WORK')
  const consumerStates = consumers.map((consumer: {[field: string]: unknown}) => {
    const {name, config, delivered, num_pending, num_ack_pending, paused, cluster} = consumer
    return {
      name,
      config,
      delivered,
      num_pending,
      num_ack_pending,
      paused,
      leader: (cluster as {leader: string}).leader,
    }
  })
  return {streams, consumers: consumerStates}
}

/**
 * The keys that open a list, a pattern that it then shows, and the keys that have an action only
 * there.
 */
const LISTS: [title: string, path: string[], seen: RegExp, keys: string][] = [
  ['streams', ['1'], /❯ WORK/, 'aedxl'],
  ['consumers', ['1', 'return'], /❯ PAUSED/, 'auedl'],
  ['the other consumer', ['1', 'return', 'down'], /❯ W /, 'apedl'],
  ['a consumer', ['1', 'return', 'down', 'return'], /Information for Consumer/, 'pedl'],
  ['next messages', ['1', 'return', 'down', 'return', 'tab'], /❯ +1 .*work\.x/, 'da'],
  ['messages', ['1', 'return', 'tab'], /❯ +5 .*work\.x/, 'da'],
  ['buckets', ['2'], /❯ CONFIG/, 'aed'],
  ['keys', ['2', 'return'], /❯ theme/, 'aed'],
  ['object stores', ['3'], /❯ FILES/, 'aed'],
  ['objects', ['3', 'return'], /❯ report/, 'awd'],
]

/**
 * The permitted results of a key, and the keys that cancel them: a question, an editor that changes
 * nothing, or a command line to complete.
 */
const OUTCOMES: [seen: RegExp, leave: string[]][] = [
  [/\(y\/N\)/, ['n', 'return']],
  [/Pause until/, ['\u0003']],
  [/No difference/, []],
  [/> (stream|consumer|kv|object|publish) /, ['\u0015', '\u0004']],
]

describe('browse', () => {
  test.each(LISTS)('asks before any key acts in %s', async (_, path, seen, keys) => {
    const before = await state()
    const env = {NATS_URL: system.appUrl, EDITOR: 'true', VISUAL: 'true', NO_COLOR: '1'}

    const viewer = new Viewer(system.nats.inTerminal('browse', {env}))
    const {running} = viewer
    for (const key of keys) {
      viewer.press('1')
      await viewer.sees(/^\[1 Streams\][\s\S]*❯/)
      viewer.press(...path)
      await viewer.sees(seen)

      const {length} = running.stdout()
      /** Waits for new output, because the screen still has that of the last key. */
      const printed = () => stripVTControlCharacters(running.stdout().slice(length))
      const prints = (pattern: RegExp) => expect.poll(printed).toMatch(pattern)
      viewer.press(key)
      await prints(new RegExp(OUTCOMES.map(([pattern]) => pattern.source).join('|')))

      const [pattern, leave] = OUTCOMES.find(([pattern]) => pattern.test(printed()))!
      viewer.press(...leave)
      if (!pattern.source.startsWith('>')) {
        await prints(/Press any key/)
        viewer.press(' ')
      }

      await viewer.sees(/: keys {2}q: quit/)
    }

    // These letters have no action.
    viewer.press(...'bhimnotvyz')
    await viewer.sees(/: keys {2}q: quit/)
    expect(await state()).toEqual(before)
  })

  test.each(LISTS)('shows the context at 80 columns in %s', async (_, path, seen) => {
    const env = {XDG_CONFIG_HOME: temporaryFolder()}
    const context = 'production-europe-west-payments-and-billing-cluster'
    await nats.each([`context add ${context} --server ${system.appUrl}`], {env})

    const viewer = new Viewer(nats.inTerminal(`browse --context ${context}`, {env}))
    await viewer.sees(/^\[1 Streams\][\s\S]*❯/)
    viewer.press(...path)
    expect((await viewer.sees(seen)).split('\n')[1]).toContain(context)
  })

  test('has no action on a key that means something else everywhere', () => {
    for (const key of '123456789cjkqrs:?') expect(KEYS).not.toHaveProperty([key])
  })
})
