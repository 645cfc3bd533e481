import {readFileSync, writeFileSync} from 'node:fs'
import {afterAll, expect, inject, test} from 'vitest'
import {temporaryFolder} from '../lifetime.ts'
import {findMismatches} from '../program/shapes.ts'
import {nats, type Options, type Result, type Running, SIMPLE} from '../run/cli.ts'
import {connectTo, until} from '../servers/client.ts'
import {NOWHERE} from '../servers/nowhere.ts'
import {accountsConfig, createAccountPicker, startCluster, startServer} from '../servers/server.ts'
import {startSystem} from '../servers/system.ts'
import {findJsonSteps} from './json-steps.ts'
import {formatOutput, likeExpected, readSteps, type Step, writeSteps} from './transcript.ts'

/**
 * Where commands run. `account` is the default: each test has its own account on a server with
 * JetStream. All tests of a file with another server share it.
 */
const SERVERS: {[name: string]: (tests: number) => Promise<() => Record<string, string>>} = {
  async account(tests) {
    const account = createAccountPicker(
      await startServer({jetstream: true, config: accountsConfig(tests)}),
    )
    return () => ({NATS_URL: account().url})
  },
  async cluster(tests) {
    const account = createAccountPicker(await startCluster(3, {config: accountsConfig(tests)}))
    // Wait until the meta leader has received the available storage of all servers.
    await (await connectTo(account().url)).createStream('READY', {num_replicas: 3})
    return () => ({NATS_URL: account().url})
  },
  async system() {
    const {url, appUrl} = await startSystem()
    return () => ({NATS_URL: url, APP_URL: appUrl})
  },
  none: async () => () => ({}),
  unreachable: async () => () => ({NATS_URL: NOWHERE}),
}

/**
 * Runs the commands of a session in test/commands. Each heading is a test, with its own HOME and
 * folder. Commands before the first heading prepare each test. With --update, writes the actual
 * output into the file. The output of commands with --json is also compared with their types.
 */
export async function play(file: string): Promise<void> {
  const [introduction, ...sections] = readFileSync(file, 'utf8').split(/^(?=## )/m)
  const name = /^Server: (\w+)$/m.exec(introduction!)?.[1] ?? 'account'
  const environment = await SERVERS[name]!(sections.length)
  const preparation = readSteps(introduction!.split('\n')).filter(
    (part) => typeof part !== 'string',
  )

  for (const [i, section] of sections.entries()) {
    const [heading, ...lines] = section.split('\n')
    test(heading!.replace(/^## /, ''), async () => {
      const home = temporaryFolder()
      const env = {NATS_TIMEOUT: '10s', ...environment()}
      const run = shellWith({home, cwd: home, env})
      for (const {command} of preparation) expect(await run(command)).toMatchObject({code: 0})

      const expected = readSteps(lines)
      const jsonSteps = findJsonSteps(expected)
      const actual: (Step | string)[] = []
      for (const part of expected) {
        if (typeof part === 'string') {
          actual.push(part)
          continue
        }

        const result = await run(part.command)
        const output = formatOutput(result).map((line) => line.replaceAll(home, '~'))
        actual.push({...part, output: likeExpected(part.output, output)})

        const id = jsonSteps.get(part)
        if (id && result.stdout !== '') {
          const message = `the JSON of '${part.command}' differs from its types (npm run generate)`
          expect.soft(findMismatches(id, result.stdout), message).toEqual([])
        }
      }

      if (inject('update')) sections[i] = [heading, ...writeSteps(actual)].join('\n')
      else expect(writeSteps(actual).join('\n')).toBe(writeSteps(expected).join('\n'))
    })
  }

  afterAll(() => {
    if (inject('update')) writeFileSync(file, [introduction, ...sections].join(''))
  })
}

/**
 * Runs commands in order. One that ends with `&` continues in the background; `wait` returns its
 * result when it has ended.
 */
function shellWith(options: Options): (command: string) => Promise<Result> {
  const jobs: Running[] = []
  return async (command) => {
    if (command === 'wait') return jobs.shift()!.done
    if (!command.endsWith(' &')) return nats.shell(command, options)

    const line = command.slice(0, -2)
    const start = () =>
      SIMPLE.test(line)
        ? nats.start(line.replace(/^nats /, ''), options)
        : nats.startShell(line, options)
    jobs.push(await startSubscriber(options.env!.NATS_URL!, start))
    return {stdout: '', stderr: '', code: 0, signal: null, raw: Buffer.alloc(0)}
  }
}

/**
 * Starts a command and waits until it has subscribed. Only newer connections count, because a busy
 * server still lists those that have just closed.
 */
async function startSubscriber(url: string, start: () => Running): Promise<Running> {
  const {nc} = await connectTo(url)
  const ownId = nc.info!.client_id
  const job = start()

  await until(async () => {
    if (job.hasEnded) return true
    const {data} = (await nc.request('$SYS.REQ.ACCOUNT.PING.CONNZ')).json<Connections>()
    return data.connections.some(({cid, subscriptions}) => cid > ownId && subscriptions > 0)
  })
  await nc.close()
  return job
}

type Connections = {data: {connections: {cid: number; subscriptions: number}[]}}
