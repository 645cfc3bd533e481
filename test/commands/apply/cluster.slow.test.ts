import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startVersionProxy} from '#support/proxies/version.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster} from '#support/servers/server.ts'

test('changes replicas and placement in two updates', async () => {
  const {nats, url} = await startCluster(3)
  const {api, createStream} = await connectTo(url)
  await createStream('MOVED', {num_replicas: 1})
  const {cluster} = await api('STREAM.INFO.MOVED')
  const cwd = temporaryFolder()
  const settings = 'name: MOVED, subjects: [moved.>], allow_direct: false'
  const write = (fields: string) =>
    writeFileSync(join(cwd, 'a.yaml'), `streams: [{${settings}, ${fields}}]`)

  for (const fields of [
    `replicas: 3, placement: {cluster: ${cluster.name}}`,
    'replicas: 1, placement: null',
  ]) {
    write(fields)
    expect(await nats('apply -f a.yaml --yes', {cwd})).toMatchObject({code: 0, stderr: ''})
    expect(await nats('diff -f a.yaml', {cwd})).toMatchObject({code: 0, stdout: 'No changes\n'})
  }
})

test.each(['2.10', 'newest'] as const)(
  'changes replicas and consumers in one run on %s',
  async (version) => {
    const {nats} = await startCluster(3, {version})
    const cwd = temporaryFolder()

    for (const fields of [
      'name: A, consumers: [{name: OLD, replicas: 1}]',
      'name: A, replicas: 3, consumers: [{name: NEW}, {name: OLD, replicas: 3}]',
      'name: A, replicas: 1, consumers: [{name: LAST}, {name: OLD, replicas: 1}]',
      'name: Q, retention: workqueue, consumers: [{name: C, replicas: 1}]',
      'name: Q, retention: workqueue, replicas: 3, consumers: [{name: C, replicas: 3}]',
      'name: Q, retention: workqueue, replicas: 1, consumers: [{name: C, replicas: 1}]',
    ]) {
      writeFileSync(join(cwd, 'a.yaml'), `streams: [{${fields}}]`)
      expect(await nats('apply -f a.yaml --yes', {cwd}), fields).toMatchObject({
        code: 0,
        stderr: '',
      })
      expect(await nats('diff -f a.yaml', {cwd}), fields).toMatchObject({stdout: 'No changes\n'})
    }
  },
)

describe('a server that answers with the old configuration after an update', async () => {
  const cluster = await startCluster(3)
  const {createStream} = await connectTo(cluster.url)

  /** Runs a line that describes the stream as `new`. The next answers still say `old`. */
  async function runWithOutdated(answers: number, name: string, line: string) {
    await createStream(name, {description: 'old'})
    let left = answers
    const outdate = (text: string) =>
      text.includes('stream_info_response') && text.includes('"new"') && left-- > 0
        ? text.replace('"new"', '"old"')
        : text
    const {url} = await startVersionProxy(cluster[0]!, '2.15.0', outdate)
    const stdin = `streams: [{name: ${name}, description: new}]`
    return cluster.nats(line.replace('@', name), {stdin, env: {NATS_URL: url}})
  }

  test.each([
    ['APPLIED', 'apply -f - --yes'],
    ['EDITED', 'stream edit @ --description new --force'],
  ])('is asked again for %s', async (name, line) => {
    const {code, stderr} = await runWithOutdated(2, name, line)
    expect(code, stderr).toBe(0)
  })

  test('is believed after the timeout', async () => {
    const line = 'stream edit @ --description new --force --timeout 5s'
    const {code, stderr} = await runWithOutdated(Infinity, 'UNDONE', line)
    expect([code, stderr]).toEqual([8, expect.stringContaining('replaced description')])
  })
})
