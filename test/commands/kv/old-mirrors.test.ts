// Before 2.11.5, a mirror stops at a message that expects a revision which the mirror never got.
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const EXPECTS_REVISION = 'Nats-Expected-Last-Subject-Sequence'

/** Runs `before`, and then replaces the text. */
function withEditor(before = '') {
  const editor = join(temporaryFolder(), 'editor')
  writeFileSync(editor, `#!/bin/sh\n${before}\necho edited >"$1"\n`, {mode: 0o755})
  return `VISUAL='${editor}' `
}

const applyKey = (name: string) =>
  `echo 'buckets: [{name: ${name}, keys: {a: new}}]' | nats apply - --yes`
const putObject = (name: string) => `echo new | nats object put ${name} --name a --force`

describe.each(['2.10', undefined] as const)('on server %s', async (version) => {
  const {nats, url} = await startServer({jetstream: true, version})
  const client = await connectTo(url)
  const readState = async (stream: string) => (await client.api(`STREAM.INFO.${stream}`)).state
  async function readLastHeaders(stream: string) {
    const seq = (await readState(stream)).last_seq
    return atob((await client.api(`STREAM.MSG.GET.${stream}`, {seq})).message.hdrs ?? '')
  }

  // In each case, the revision that the last command replaces is gone before the mirror starts.
  test.each([
    ['KV_APPLY', () => applyKey('APPLY')],
    ['KV_DELETED', () => `nats kv del DELETED a --force && ${applyKey('DELETED')}`],
    ['KV_EDIT', () => `${withEditor()} nats kv edit-value EDIT a`],
    [
      'KV_REVERT',
      () =>
        'nats kv edit REVERT --history 2 && nats kv put REVERT a 2 && nats kv revert REVERT a 1 --force',
    ],
    ['OBJ_PUT', () => putObject('PUT')],
    ['OBJ_DEL', () => 'nats object del DEL a --force'],
  ])('a new mirror of %s gets all messages', async (stream, toScript) => {
    const name = stream.split('_')[1]!
    const setUp = stream.startsWith('KV')
      ? `nats kv add ${name} && nats kv put ${name} a 1`
      : `nats object add ${name} && ${putObject(name)}`
    expect(await nats.shell(`${setUp} && ${toScript()}`)).toMatchObject({code: 0})
    expect((await readLastHeaders(stream)).includes(EXPECTS_REVISION)).toBe(!version)

    await nats.each([`stream add COPY_${name} --mirror ${stream} --allow-rollup --defaults`])
    const {messages, last_seq} = await readState(stream)
    await expect.poll(() => readState(`COPY_${name}`)).toMatchObject({messages, last_seq})
  })

  test('a change meanwhile is still refused', async () => {
    await nats.each(['kv add BUSY', 'kv put BUSY a 1'])
    const script = `${withEditor('nats kv put BUSY a other')} nats kv edit-value BUSY a`
    expect(await nats.shell(script)).toMatchObject({code: 8})
    expect((await nats('kv get BUSY a --raw')).stdout).toBe('other')

    await nats.each(['object add FILES'])
    const upload = nats.start('object put FILES --name a --force', {stdin: 'x'.repeat(3_000_000)})
    await expect.poll(async () => (await readState('OBJ_FILES')).messages).toBeGreaterThan(0)
    expect(await nats.shell(putObject('FILES'))).toMatchObject({code: 0})
    upload.end()
    expect(await upload.done).toMatchObject({code: 8})
    expect((await nats('object cat FILES a')).stdout).toBe('new\n')
    expect(await readState('OBJ_FILES')).toMatchObject({messages: 2})
  })

  test('the server still compares a revision that the user gives', async () => {
    await nats.each(['kv add ASKED'])
    for (const line of [
      'kv create ASKED a 1',
      'kv update ASKED a 2 1',
      'kv del ASKED a --revision 2 -f',
    ]) {
      await nats.each([line])
      expect(await readLastHeaders('KV_ASKED')).toContain(EXPECTS_REVISION)
    }
  })
})
