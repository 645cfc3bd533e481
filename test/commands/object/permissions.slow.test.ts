import {randomBytes} from 'node:crypto'
import {expect, test} from 'vitest'
import {type Permissions, passwordAuth} from '#support/fixtures/auth.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {objectsOn} from '#support/servers/objects.ts'
import {startServer} from '#support/servers/server.ts'

const deny = (...subjects: string[]): Permissions => ({publish: {deny: subjects}})
const users: Record<string, Permissions> = {
  admin: {},
  nochunks: deny('$O.*.C.>'),
  nometa: deny('$O.*.M.>'),
  noget: deny('$JS.API.STREAM.MSG.GET.>'),
  nopurge: deny('$JS.API.STREAM.PURGE.>'),
  noconsumer: deny('$JS.API.CONSUMER.CREATE.>'),
  noread: deny('$JS.API.CONSUMER.CREATE.>', '$JS.API.STREAM.MSG.GET.>', '$JS.API.DIRECT.GET.>'),
  nodirect: deny('$JS.API.DIRECT.GET.>'),
  noinfo: deny('$JS.API.STREAM.INFO.>', '$JS.API.STREAM.LIST', '$JS.API.CONSUMER.DELETE.>'),
  nodelete: deny('$JS.API.STREAM.DELETE.>'),
  noupdate: deny('$JS.API.STREAM.UPDATE.>'),
  nocreate: deny('$JS.API.STREAM.CREATE.>'),
  noinbox: {subscribe: {deny: ['_INBOX.>']}},
}
const config = passwordAuth(
  Object.entries(users).map(([user, permissions]) => ({user, password: 'p', permissions})),
)
const {port} = await startServer({jetstream: true, config})
const objects = await objectsOn(`nats://admin:p@127.0.0.1:${port}`)
await objects.create('OB')
await objects.put('OB', 'x', 'old')

// The timeout is longer than a test may take, so that a command that waits for it fails its test.
const as = (user: string, line: string, stdin?: string | Uint8Array) =>
  nats(`-s nats://${user}:p@127.0.0.1:${port} --timeout 60s ${line}`, {stdin})

test.each([
  ['nochunks', 'object put OB --name new', '$O.OB.C.'],
  ['nometa', 'object put OB --name new', '$O.OB.M.bmV3'],
  ['noread', 'object put OB --name new', '$JS.API.STREAM.MSG.GET.OBJ_OB'],
  ['noinbox', 'object put OB --name new', '_INBOX.'],
  ['noread', 'object get OB x -O -', '$JS.API.STREAM.MSG.GET.OBJ_OB'],
  ['noinbox', 'object get OB x -O -', '_INBOX.'],
  ['noinfo', 'object edit OB --ttl 1h', '$JS.API.STREAM.INFO.OBJ_OB'],
  ['noupdate', 'object edit OB --ttl 1h', '$JS.API.STREAM.UPDATE.OBJ_OB'],
  ['noupdate', 'object seal OB -f', '$JS.API.STREAM.UPDATE.OBJ_OB'],
  ['nocreate', 'object add OTHER', '$JS.API.STREAM.CREATE.OBJ_OTHER'],
  ['noinfo', 'object ls', '$JS.API.STREAM.LIST'],
  ['noread', 'object ls OB', '$JS.API.CONSUMER.CREATE.OBJ_OB.'],
  ['noread', 'object watch OB', '$JS.API.CONSUMER.CREATE.OBJ_OB.'],
  ['noread', 'object info OB x', '$JS.API.STREAM.MSG.GET.OBJ_OB'],
  ['nometa', 'object del OB x -f', '$O.OB.M.eA=='],
  ['nodelete', 'object del OB --whole -f', '$JS.API.STREAM.DELETE.OBJ_OB'],
  ['noinbox', 'object ls OB', '_INBOX.'],
  ['noinbox', 'object info OB', '_INBOX.'],
])('the error for %s names the subject at once: %s', async (user, line, subject) => {
  const {stdout, stderr, code} = await as(user, line, 'new')
  expect(stderr).toContain(subject)
  expect(stderr).toMatch(/not permitted to (publish|subscribe) to "/)
  expect({stdout, code}).toEqual({stdout: '', code: 4})
})

test('an upload without the permission to write metadata leaves no chunks', async () => {
  await as('nometa', 'object put OB --name new', randomBytes(1_000_000))
  const {nuid} = await objects.info('OB', 'x')
  expect(await objects.chunks('OB')).toEqual({[nuid]: 1})
})

test('commands work without permissions that they do not need', async () => {
  await objects.create('LESS')
  for (const user of ['noget', 'nodirect', 'noinfo', 'nopurge']) {
    expect(await as(user, `object put LESS --name ${user}`, 'new')).toMatchObject({
      stderr: '',
      code: 0,
    })
    expect(await as(user, `object cat LESS ${user}`)).toMatchObject({
      stdout: 'new',
      stderr: '',
      code: 0,
    })
  }

  expect(await as('noinfo', `object sync ${temporaryFolder()} LESS`)).toMatchObject({code: 0})
  expect(await as('noconsumer', 'object put LESS --name noconsumer', 'new')).toMatchObject({
    stderr: '',
    code: 0,
  })
  expect(await as('nochunks', 'object put LESS /dev/null --name empty', '')).toMatchObject({
    stderr: '',
    code: 0,
  })
  expect(await as('noinfo', 'object del LESS empty -f')).toMatchObject({
    stdout: 'Removed LESS > empty\n',
    code: 0,
  })
  expect(await as('noinfo', 'object ls LESS -n')).toMatchObject({
    stdout: expect.stringContaining('nodirect\n'),
    code: 0,
  })

  const shown = await as('noread', 'object info LESS')
  expect(shown).toMatchObject({stdout: expect.stringContaining('Bucket Name: LESS'), code: 0})
  expect(shown.stderr).toContain(
    'Cannot count the objects: not permitted to publish to "$JS.API.CONSUMER.CREATE',
  )
  expect((await as('noinfo', 'object del LESS --whole -f')).stderr).toMatch(
    /not checked which streams copy from it.*\n\S+ \[\S+] Deleted bucket LESS\n$/,
  )
})

test('without the permission to purge, the new object is stored and the old chunks are reported', async () => {
  await objects.create('KEPT')
  await objects.put('KEPT', 'kept', 'old')
  const {nuid} = await objects.info('KEPT', 'kept')
  const {stdout, stderr, code} = await as('nopurge', 'object put KEPT --name kept -f --json', 'new')
  expect(stderr).toContain(
    `KEPT > kept was stored, but its previous version was not cleaned up: the chunks on $O.KEPT.C.${nuid} could not be deleted`,
  )
  expect(stderr).toContain(`remove them: nats stream purge OBJ_KEPT --subject '$O.KEPT.C.${nuid}'`)
  expect(code).toBe(4)
  expect(JSON.parse(stdout)).toMatchObject({name: 'kept', size: 3})
  expect(await as('admin', 'object cat KEPT kept')).toMatchObject({stdout: 'new'})
})
