import {renameSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {installedServer} from '#support/servers/versions.ts'

const env = {NATS_SERVER_BIN: installedServer('newest')}
const NATS = `"${process.execPath}" "${process.cwd()}/bin/nats.js"`

const FILE = `
streams:
  - name: ORDERS
    subjects: [orders.>]
buckets:
  - name: CONFIG
    keys:
      theme: dark
      logo: {file: logo.txt}
`

/**
 * A folder with files. `save` replaces a file in the same way as editors, by renaming a new one.
 */
function workspace(files: {[name: string]: string}) {
  const folder = temporaryFolder()
  const save = (name: string, text: string) => {
    writeFileSync(join(folder, `.${name}.tmp`), text)
    renameSync(join(folder, `.${name}.tmp`), join(folder, name))
  }
  for (const [name, text] of Object.entries(files)) save(name, text)
  return {folder, save}
}

describe('server exec --apply', () => {
  const exec = (folder: string, args: string[], script: string) =>
    nats(['server', 'exec', '--apply', folder, ...args, '--', 'sh', '-c', script], {env})

  test('runs the command when everything exists', async () => {
    const {folder} = workspace({'nats.yaml': FILE, 'logo.txt': 'logo'})
    const script = `${NATS} stream ls --names; ${NATS} kv get CONFIG theme --raw; ${NATS} kv get CONFIG logo --raw`
    expect(await exec(folder, [], script)).toMatchObject({
      stdout: 'KV_CONFIG\nORDERS\ndarklogo',
      stderr: '',
      code: 0,
    })
  })

  test.each([
    [
      'a mistake',
      'streams: [{nam: S}]',
      /^nats: error: .*nats\.yaml:1:12: a stream has no "nam"; did you mean name\?/,
      2,
    ],
    ['a missing file', FILE, /keys\.logo: "logo\.txt": there is no such file/, 2],
    [
      'a change that fails',
      'streams: [{name: A, subjects: a}, {name: B, subjects: a}]',
      /2 of 2 changes not applied/,
      9,
    ],
  ])('does not run the command after %s', async (_, text, error, exitCode) => {
    const {folder} = workspace({'nats.yaml': text})
    const {stdout, stderr, code} = await exec(folder, [], 'echo started')
    expect(stdout).toBe('')
    expect(stderr).toMatch(error)
    expect(code).toBe(exitCode)
  })

  test('lowers replicas to the number of servers, with one notice', async () => {
    const {folder} = workspace({
      'nats.yaml':
        'streams: [{name: S, replicas: 3, consumers: [{name: C, replicas: 3}]}]\nbuckets: [{name: B, replicas: 5}]',
    })

    const script = `${NATS} consumer info S C --json | grep num_replicas`
    expect(await exec(folder, [], script)).toMatchObject({
      stdout: expect.stringContaining('"num_replicas": 1'),
      stderr: expect.stringMatching(
        /^\S+ replicas are lowered to 1, the number of local servers\n$/,
      ),
      code: 0,
    })
  })

  test('creates replicas in a cluster', async () => {
    const {folder} = workspace({
      'nats.yaml':
        'streams: [{name: S, replicas: 3}]\nbuckets: [{name: B, replicas: 3, keys: {a: b}}]',
    })

    const {stdout, stderr, code} = await exec(
      folder,
      ['--cluster', '3'],
      `${NATS} kv get B a --raw`,
    )
    expect([stdout, code]).toEqual(['b', 0])
    expect(stderr).toMatch(/^(.* process ID .*\n){3}$/)
  })
})

test('server run --apply applies files again when they change', async () => {
  const {folder, save} = workspace({'nats.yaml': FILE, 'logo.txt': 'logo'})
  const running = nats.start(['server', 'run', '--port', '0', '--apply', folder], {env})
  await running.waitFor('stdout', /\n/)
  const url = running.stdout().trim()
  expect(running.stderr().replaceAll(/^\S+ (Ready .*\n)?/gm, '')).toBe(
    '+ bucket CONFIG\n+ key CONFIG > logo: 4 bytes\n+ key CONFIG > theme: 4 bytes\n+ stream ORDERS: subjects [orders.>]\n',
  )

  save('nats.yaml', FILE.replace('dark', 'light'))
  await running.waitFor('stderr', /~ key CONFIG > theme: changes \(5 bytes\)\n/)
  save('logo.txt', 'another')
  await running.waitFor('stderr', /~ key CONFIG > logo: changes \(7 bytes\)\n/)
  save('more.yaml', 'streams: [{name: MORE, replicas: many}]')
  await running.waitFor('stderr', /more\.yaml:1:\d+: replicas/)
  save('more.yaml', 'streams: []')
  await running.waitFor('stderr', /No changes\n/)
  save('more.yaml', 'streams: [{name: MORE}]')
  await running.waitFor('stderr', /\+ stream MORE\n/)

  // Nothing is deleted without a question.
  expect((await nats(['pub', '--jetstream', 'orders.new', 'hello', '-s', url])).code).toBe(0)
  save('nats.yaml', FILE.replace('subjects', 'storage: memory\n    subjects'))
  await running.waitFor(
    'stderr',
    /deletes 1 message\n.*not applied\. To apply them: (nats apply .*)\n/,
  )

  const [, command = ''] = /To apply them: nats (.*)\n/.exec(running.stderr()) ?? []
  const applied = await nats([...command.split(' '), '--yes', '--allow-delete', 'ORDERS'])
  expect(applied).toMatchObject({
    stdout: expect.stringContaining('Recreated stream ORDERS'),
    code: 0,
  })

  // That command would fail with more replicas than servers.
  expect((await nats(['pub', '--jetstream', 'orders.new', 'hello', '-s', url])).code).toBe(0)
  const replicated = FILE.replace('subjects', 'storage: file\n    replicas: 3\n    subjects')
  save('nats.yaml', replicated)
  await running.waitFor('stderr', /delete these streams or consumers, and save a file again\n/)
  expect((await nats(['stream', 'rm', 'ORDERS', '--force', '-s', url])).code).toBe(0)
  save('nats.yaml', replicated)
  await running.waitFor('stderr', /file again\n.*\+ stream ORDERS/s)

  running.kill()
  const {stdout, code} = await running.done
  expect([stdout, code]).toEqual([`${url}\n`, 0])
})
