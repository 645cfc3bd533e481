// Input that would fill the memory is refused at once, with its limit.
import {mkdirSync, readFileSync, truncateSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {expect, test} from 'vitest'
import {Scanner} from '#core/wire/scanner.ts'
import {writeArchive} from '#support/fixtures/archive.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

const MIB = 2 ** 20
const {nats, url} = await startServer({jetstream: true})
const {nc, createStream} = await connectTo(url)

/** Returns the options for a HOME with a sparse file. */
function withFile(name: string, size: number) {
  const home = temporaryFolder()
  const path = join(home, name)
  mkdirSync(dirname(path), {recursive: true})
  writeFileSync(path, '')
  truncateSync(path, size)
  return {home, cwd: home}
}

test.each([
  ['bench compare large', 'large', 128],
  ['diff -f large', 'large', 16],
  ['server run --config large', 'large', 16],
  ['rtt --server tls://127.0.0.1:1', 'large', 16],
  ['rtt', '.config/nats/context.txt', 16],
])('%s refuses a file above its limit', async (line, file, limit) => {
  const env = {SSL_CERT_FILE: 'large', NATS_SERVER_BIN: installedServer('newest')}
  const options = {...withFile(file, limit * MIB + 1), env}
  const {code, stderr} = await nats(line, options)
  expect(stderr).toContain(`the maximum is ${limit} MiB`)
  expect(code).not.toBe(0)
})

test('an entry of an archive is refused by its declared size', async () => {
  const archive = await writeArchive({'misc/audit_gather_metadata.json': '{}'})
  const bytes = readFileSync(archive)
  const sizeInDirectory = bytes.indexOf('PK\x01\x02', 0, 'latin1') + 24
  bytes.writeUInt32LE(256 * MIB + 1, sizeInDirectory)
  writeFileSync(archive, bytes)
  await nats.fails(`audit analyze ${archive}`, 1, 'the maximum is 256 MiB')
})

test('a program with endless output fails one request', async () => {
  const running = nats.start(['reply', 'file.*', '--command', 'cat /dev/{{1}}', '--count', '2'])
  await running.waitFor('stderr', /Listening on/)
  const ask = async (name: string) =>
    (await nc.request(`file.${name}`, '', {timeout: 60_000})).headers?.get('Nats-Service-Error')
  expect(await ask('zero')).toContain('larger than 64 MiB')
  expect(await ask('null')).toBeUndefined()
})

test('a protocol line must end', () => {
  const scanner = new Scanner({parse() {}}, new Set(), () => {})
  const part = Buffer.alloc(MIB / 4, 'a')
  for (let i = 0; i < 3; i++) scanner.parse(part)
  scanner.parse(Buffer.from('\r\n'))
  for (let i = 0; i < 4; i++) scanner.parse(part)
  expect(() => scanner.parse(part)).toThrow('more than 1 MiB')
})

test('an entry of an archive is refused if its checksum is wrong', async () => {
  const archive = await writeArchive({'misc/audit_gather_metadata.json': '{}'})
  const bytes = readFileSync(archive)
  bytes[bytes.indexOf('PK\x01\x02', 0, 'latin1') + 16]! ^= 1
  writeFileSync(archive, bytes)
  await nats.fails(`audit analyze ${archive}`, 1, 'is damaged: wrong checksum')
})

test('export warns of a file that apply would refuse', async () => {
  const metadata = {text: 'a,'.repeat(50_000)}
  for (let i = 0; i < 21; i++) await createStream(`S${i}`, {metadata})
  const cwd = temporaryFolder()
  expect((await nats('export', {cwd})).stderr).toContain('brackets, so apply will refuse')
  expect((await nats('export --output all/', {cwd})).stderr).not.toContain('refuse')
  expect((await nats('diff all', {cwd})).code).toBe(0)
})

test('the files of all values are limited together', async () => {
  const options = withFile('value', 64 * MIB)
  const keys = Object.fromEntries(Array.from({length: 17}, (_, i) => [`k${i}`, {file: 'value'}]))
  const stdin = JSON.stringify({buckets: [{name: 'LARGE', keys}]})
  await nats.fails('diff -f -', 2, 'larger than 1 GiB', {...options, stdin, alone: true})
})

test('the shell works without a history that is too large', async () => {
  const options = withFile('.local/share/nats/history/.default', 17 * MIB)
  const shell = nats.inTerminal('shell', options)
  await shell.waitFor('stdout', />/)
  shell.write('pub a b\r')
  await shell.waitFor('stdout', /Published.*>/s)
  shell.write('exit\r')
  expect((await shell.done).code).toBe(0)
})
