import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {type System, startSystem} from '#support/servers/system.ts'

/**
 * A cluster without the only server that had the stream LOST, the bucket GONE and the consumer COPY
 * > AWAY.
 */
let nats: System['app']

beforeAll(async () => {
  const {servers, appUrl, app} = await startSystem()
  nats = app
  const {api, createStream} = await connectTo(appUrl)
  const victim = servers[2]!
  const placement = {tags: [`az:${victim.name}`]}
  await createStream('SAFE', {num_replicas: 3})
  await createStream('COPY', {num_replicas: 3})
  await createStream('LOST', {placement})
  await createStream('KV_GONE', {placement, subjects: ['$KV.GONE.>'], max_msgs_per_subject: 1})

  // A consumer has no placement: it gets one of the servers of its stream at random.
  const config = {name: 'AWAY', durable_name: 'AWAY', ack_policy: 'explicit', num_replicas: 1}
  await until(async () => {
    const {cluster} = await api('CONSUMER.CREATE.COPY.AWAY', {stream_name: 'COPY', config})
    if (cluster.leader === victim.name) return true
    await api('CONSUMER.DELETE.COPY.AWAY')
    return false
  })
  await victim.kill()

  // Wait until the other servers have elected leaders.
  for (const subject of ['STREAM.INFO.SAFE', 'STREAM.INFO.COPY', 'STREAM.NAMES']) {
    await until(() => api(subject).then(Boolean, () => false))
  }
})

/** The exit code of each command, and the name that must be in its output. */
const COMMANDS: {[line: string]: [code: number, name: string]} = {
  'stream ls': [9, 'LOST'],
  'stream report': [9, 'LOST'],
  'stream find': [9, 'LOST'],
  'kv ls': [9, 'GONE'],
  'kv ls --json': [9, 'GONE'],
  'stream find --json': [9, 'LOST'],
  'stream report --json': [9, 'LOST'],
  'stream cluster balance --empty --invert': [9, 'LOST'],
  'consumer ls -A --json': [9, 'COPY > AWAY'],
  'consumer cluster balance COPY --push': [9, 'AWAY'],
  lint: [10, 'LOST'],
  'lint COPY --check orphans': [9, 'AWAY'],
  'server check jetstream': [2, 'LOST'],
  'account backup backup --force': [9, 'LOST'],
  'consumer ls COPY': [9, 'AWAY'],
  'consumer report COPY': [9, 'AWAY'],
  'consumer find COPY': [9, 'AWAY'],
  'consumer ls -A': [9, 'COPY > AWAY'],
  'consumer report -A': [9, 'LOST cannot be reached'],
  'stream rm LOS* COPY --force': [6, 'LOST'],
}

// Each command waits some seconds for the missing server, so they run in parallel.
test('commands name the streams and consumers that cannot be reached', async () => {
  const lines = Object.entries(COMMANDS)
  const results = await Promise.all(lines.map(([line]) => nats(line, {cwd: temporaryFolder()})))

  for (const [i, [line, [code, name]]] of lines.entries()) {
    const {stdout, stderr, code: actual} = results[i]!
    expect({line, stderr, code: actual}).toEqual({line, stderr, code})
    expect(stdout + stderr, line).toContain(name)
  }
})

test('commands succeed if nothing that they list is missing', async () => {
  const lines = [
    'stream ls --json',
    'kv ls --names',
    'object ls',
    'stream find --subject safe.x',
    'consumer ls SAFE',
  ]

  const results = await Promise.all(lines.map((line) => nats(line)))
  for (const [i, result] of results.entries()) {
    expect(result, lines[i]).toMatchObject({stderr: '', code: 0})
  }
})

test('export keeps the file, and names missing streams and consumers', async () => {
  const check = async (names: string, missing: string) => {
    const cwd = temporaryFolder()
    writeFileSync(join(cwd, 'nats.yaml'), 'streams:\n  - name: LOST\n')
    const {stdout, stderr, code} = await nats(`export ${names} --output nats.yaml --force`, {cwd})
    expect({stdout, code}).toEqual({stdout: '', code: 9})
    expect(stderr).toContain(`${missing} cannot be reached`)
    expect(readFileSync(join(cwd, 'nats.yaml'), 'utf8')).toBe('streams:\n  - name: LOST\n')
  }
  await Promise.all([check('', 'LOST'), check('COPY', 'COPY > AWAY'), check('GONE', 'KV_GONE')])
})

test('with NATS_COMPAT=go, only lists and reports succeed, with a warning', async () => {
  const lines = Object.keys(COMMANDS).filter((line) => COMMANDS[line]![0] === 9)
  const env = {NATS_COMPAT: 'go'}
  const results = await Promise.all(lines.map((line) => nats(line, {env, cwd: temporaryFolder()})))

  for (const [i, {code, stderr}] of results.entries()) {
    const isList = / (ls|report|find)\b/.test(lines[i]!)
    expect(code, lines[i]).toBe(isList ? 0 : 1)
    if (isList) expect(stderr).toContain('warning: the list is incomplete')
  }
})
