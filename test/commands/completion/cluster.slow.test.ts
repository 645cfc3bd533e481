import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startSystem} from '#support/servers/system.ts'

test('completes names of servers, clusters and accounts in the system account', async () => {
  const {nats: system, app} = await startSystem({clusters: {C1: 2}})
  const completed = async (line: string, as = system) => {
    const {stdout, stderr, code} = await as(['__complete', 'fish', ...line.split(' ')], {
      home: temporaryFolder(),
    })
    expect({stderr, code}).toEqual({stderr: '', code: 0})
    return stdout.split('\n').slice(1, -1).sort()
  }

  await expect.poll(() => completed('server info ')).toEqual(['N1', 'N2'])
  await expect.poll(() => completed('server report jetstream --cluster ')).toEqual(['C1'])
  await expect.poll(() => completed('server account info ')).toEqual(['$G', 'APP', 'SYS'])
  expect(await completed('server info ', app)).toEqual([])
})
