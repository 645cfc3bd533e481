import {readdirSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {nats as program} from '#support/run/cli.ts'
import {objectsOn, sha256} from '#support/servers/objects.ts'
import {startLeafNode} from '#support/servers/server.ts'
import {createFolder} from './big-folder.ts'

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
