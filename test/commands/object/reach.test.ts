import {randomBytes} from 'node:crypto'
import {mkdirSync, readdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats as program} from '#support/run/cli.ts'
import {objectsOn, sha256} from '#support/servers/objects.ts'
import {startLeafNode, startServer} from '#support/servers/server.ts'

/** Creates a folder with the file `dir/big`, which is stored in 16 chunks. */
function createFolder() {
  const cwd = temporaryFolder()
  const data = randomBytes(2_000_000)
  mkdirSync(join(cwd, 'dir'))
  writeFileSync(join(cwd, 'dir', 'big'), data)
  return {cwd, digest: sha256(data)}
}

test('object commands work with a bucket of another domain', async () => {
  const flags = '--js-domain hub'
  const {hub, leaf} = await startLeafNode({jetstream: true})
  const nats = program.on(() => leaf.url)
  const hubObjects = await objectsOn(hub.url)
  await hubObjects.create('OB')

  const {cwd, digest} = createFolder()
  expect(await nats(`object put OB dir/big ${flags}`, {cwd})).toMatchObject({code: 0, stderr: ''})
  expect(await hubObjects.digest('OB', 'dir/big')).toBe(digest)
  expect(sha256((await nats(`object cat OB dir/big ${flags}`)).raw)).toBe(digest)
  expect(await nats(`object get OB dir/big ${flags}`, {cwd})).toMatchObject({code: 0, stderr: ''})
  expect(await nats(`object put OB dir/big -f ${flags}`, {cwd})).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/, (domain|API) .*] Replaced OB > dir\/big/),
  })
  expect(Object.values(await hubObjects.chunks('OB'))).toEqual([16])
  expect(await nats(`object sync dir OB --delete ${flags}`, {cwd})).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('Deleted 1 object'),
  })
  expect(await hubObjects.digest('OB', 'big')).toBe(digest)
  expect(await nats(`object sync copy OB --down ${flags}`, {cwd})).toMatchObject({
    code: 0,
    stderr: '',
  })
  expect(readdirSync(join(cwd, 'copy'))).toEqual(['big'])
  expect(sha256((await nats('object cat OB big --js-api-prefix $JS.hub.API')).raw)).toBe(digest)
  await nats.fails('object cat OB big', 3, 'bucket not found: OB')
})

test('object commands work with a bucket of another account', async () => {
  const {port} = await startServer({
    jetstream: true,
    config: `accounts {
      OWNER: {
        jetstream: enabled
        users: [{user: owner, password: p}]
        exports: [{service: "$JS.API.>", response_type: stream}, {service: "$O.OB.>"}, {service: "$JS.ACK.>"}]
      }
      USER: {
        users: [{user: user, password: p}]
        imports: [
          {service: {account: OWNER, subject: "$JS.API.>"}, to: "JS.OWNER.>"}
          {service: {account: OWNER, subject: "$O.OB.>"}}
          {service: {account: OWNER, subject: "$JS.ACK.>"}}
        ]
      }
    }`,
  })

  const objects = await objectsOn(`nats://owner:p@127.0.0.1:${port}`)
  await objects.create('OB')
  const nats = program.on(() => `nats://user:p@127.0.0.1:${port}`)
  const {cwd, digest} = createFolder()
  const flags = '--js-api-prefix JS.OWNER'
  expect(await nats(`object put OB dir/big ${flags}`, {cwd})).toMatchObject({code: 0, stderr: ''})
  expect(await objects.digest('OB', 'dir/big')).toBe(digest)
  expect(sha256((await nats(`object cat OB dir/big ${flags}`)).raw)).toBe(digest)
})
