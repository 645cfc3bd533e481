import {expect, test} from 'vitest'
import {resolveAccountId} from '#core/system-api/account-id.ts'
import type {ServerQuestion, Servers} from '#core/system-api/servers.ts'

const key = (letter: string) => `A${letter.repeat(55)}`
const SERVER = {
  name: 'N1',
  id: 'N1',
  host: '',
  cluster: '',
  ver: '',
  jetstream: false,
  domain: '',
  tags: [],
  time: '',
}

/** Simulates a server with these accounts: their names by ID. */
const serversWith = (system_account: string, accounts: {[id: string]: string}): Servers => ({
  async ask({options}: ServerQuestion, read) {
    const {account} = (options ?? {}) as {account?: string}
    const details = account && {
      account_detail: {account_name: account, name_tag: accounts[account]},
    }

    read({
      server: SERVER,
      data: details || {system_account, accounts: Object.keys(accounts)},
      text: '',
      rtt: 0,
    })
    return {faults: [], serverCount: 1}
  },
})

test('resolves the names of accounts in operator mode to public keys', async () => {
  const configured = serversWith('SYS', {SYS: 'SYS', APP: 'APP'})
  expect(await resolveAccountId(configured, 'APP')).toBe('APP')
  expect(await resolveAccountId(configured, 'GONE')).toBe('GONE')
  const system = key('S')
  const app = key('B')
  const twin = key('C')

  const operated = serversWith(system, {
    [system]: 'SYS',
    $G: '$G',
    [app]: 'APP',
    [twin]: 'TWIN',
    [key('D')]: 'TWIN',
  })
  expect(await resolveAccountId(operated, 'APP')).toBe(app)
  expect(await resolveAccountId(operated, app)).toBe(app)
  expect(await resolveAccountId(operated, '$G')).toBe('$G')
  await expect(resolveAccountId(operated, 'GONE')).rejects.toMatchObject({
    exitCode: 3,
    message: 'account GONE does not exist',
  })
  await expect(resolveAccountId(operated, 'TWIN')).rejects.toMatchObject({
    exitCode: 2,
    hint: expect.stringContaining(twin),
  })
})
