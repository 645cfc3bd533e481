// A stream with sources has no duplicate window. It needs one once clients publish to it.
import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

describe.each([
  ['no limit', undefined, 120e9],
  ['a limit', 'jetstream {limits {duplicate_window: 30s}}', 30e9],
])('on a server with %s', async (_, config, window) => {
  const {nats, url} = await startServer({jetstream: true, config})
  const {api, createStream} = await connectTo(url)
  const getWindow = async (name: string) =>
    (await api(`STREAM.INFO.${name}`)).config.duplicate_window

  /** Creates a stream with a source, and files that give it a subject. */
  async function prepare(name: string, subjects?: string[]) {
    await createStream(name, {subjects, sources: [{name: 'OLD'}]})
    const cwd = temporaryFolder()
    writeFileSync(join(cwd, 'edit.json'), JSON.stringify({subjects: [name]}))
    const {config: whole} = await api(`STREAM.INFO.${name}`)
    writeFileSync(join(cwd, 'whole.json'), JSON.stringify({...whole, subjects: [name]}))
    writeFileSync(join(cwd, 'apply.yaml'), `streams: [{name: ${name}, subjects: [${name}]}]`)
    return (line: string) => nats(line.replaceAll('@', name), {cwd})
  }

  test.each([
    ['FLAG', 'stream edit @ --subjects @ --force'],
    ['FILE', 'stream edit @ --config edit.json --force'],
    ['WHOLE', 'stream edit @ --config whole.json --force'],
    ['APPLY', 'apply -f apply.yaml --force'],
  ])('%s sets the default, shows it, and can be repeated', async (name, line) => {
    const run = await prepare(name)
    const {stdout, stderr, code} = await run(line)
    expect(code, stderr).toBe(0)
    expect(stdout + stderr).toMatch(/duplicate_window.*2m/)

    expect((await run(line)).code).toBe(0)
    expect((await run('diff -f apply.yaml')).stdout).toBe('No changes\n')
    expect(await getWindow(name)).toBe(window)
    await run('pub @ x --jetstream -H Nats-Msg-Id:1 --count 2')
    expect((await api(`STREAM.INFO.${name}`)).state.messages).toBe(1)
  })

  test.each([
    ['NAMED', undefined, 'stream edit @ --subjects @ --dupe-window 0 --force'],
    ['EDITED', ['edited'], 'stream edit @ --subjects @ --force'],
    ['APPLIED', ['applied'], 'apply -f apply.yaml --force'],
  ])('%s keeps no window', async (name, subjects, line) => {
    const run = await prepare(name, subjects)
    expect((await run(line)).code).toBe(0)
    expect(await getWindow(name)).toBeFalsy()
  })
})
