import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {testOnLinux} from '#support/linux.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('ORDERS')
await client.storeNumbers('orders.a', 5)

describe('a time without a zone', () => {
  /** The options for a system whose `date` runs this script. */
  function withDate(script: string) {
    const folder = temporaryFolder()
    writeFileSync(join(folder, 'date'), `#!/bin/sh\n${script}\n`, {mode: 0o755})
    return {alone: true, env: {TZ: undefined, PATH: `${folder}:${process.env.PATH}`}}
  }
  const purge = (time: string) => `stream purge ORDERS --force --before '${time}'`

  testOnLinux('date', 'is refused for a deletion if the system has another zone', async () => {
    const {stderr} = await nats.fails(purge('2099-01-02 03:04'), 2, '+1307', withDate('echo +1307'))
    expect(stderr).toContain('include the UTC offset: 2099-01-02 03:04+1307')
    expect((await client.api('STREAM.INFO.ORDERS')).state.messages).toBe(5)
  })

  testOnLinux('date', 'is refused for a deletion if TZ has a rule that is misread', async () => {
    const options = {alone: true, env: {TZ: '<+1307>-13:07'}}
    await nats.fails(purge('2099-01-02 03:04'), 2, 'the system uses +1307', options)
  })

  testOnLinux('date', 'is refused by readers too, unless it has an offset', async () => {
    const options = withDate('echo +1307')
    for (const line of [
      'stream cat ORDERS --raw --since 2020-01-02',
      "consumer add ORDERS C --pull --defaults --deliver '2020-01-02 03:04'",
    ]) {
      await nats.fails(line, 2, 'has no time zone', options)
    }
    const {stdout, stderr} = await nats(
      'stream cat ORDERS --raw --since 2020-01-02T00:00Z',
      options,
    )
    expect([stdout, stderr]).toEqual(['0\n1\n2\n3\n4\n', ''])
  })

  testOnLinux(
    'date',
    'gets only a warning if the system does not know the zone in TZ',
    async () => {
      const env = {...withDate('echo +0000').env, TZ: 'America/New_York'}
      const {stderr} = await nats.fails(purge('2020-01-02 03:04'), 0, 'install tzdata', {
        env,
        alone: true,
      })
      expect(stderr).toContain('it is read as -0500, but the system uses +0000')
    },
  )

  test.each([
    ['with an offset', '2020-01-02 03:04+1307', () => withDate('echo +1307')],
    ['if date fails', '2020-01-02', () => withDate('exit 1')],
    ['if the zones agree', '2020-01-02', () => ({alone: true, env: {TZ: undefined}})],
    ['with a rule for UTC', '2020-01-02', () => ({alone: true, env: {TZ: 'UTC0'}})],
    ['with TZ', '2020-01-02', () => ({env: {...withDate('echo +0000').env, TZ: 'UTC'}})],
  ])('is accepted %s', async (_, time, options) => {
    const {stderr, code} = await nats(purge(time), options())
    expect(stderr).not.toContain('zone')
    expect(code).toBe(0)
  })
})
