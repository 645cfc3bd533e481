import {expect, test} from 'vitest'
import {nats as program} from '#support/run/cli.ts'
import {objectsOn, sha256} from '#support/servers/objects.ts'
import {startServer} from '#support/servers/server.ts'
import {createFolder} from './big-folder.ts'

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
