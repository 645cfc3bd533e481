import {expect, test} from 'vitest'
import {killAt} from '#support/proxies/stop.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {accountsConfig, createAccountPicker, startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true, config: accountsConfig(150)})
const pickAccount = createAccountPicker(server)

const stream = (name: string) => [
  `stream add ${name} --subjects ${name} --defaults`,
  `pub ${name} x --jetstream --count 3`,
  `consumer add ${name} W --pull --defaults`,
]
const KEYS = ['kv add K --history 5', ...['a.1', 'a.2', 'b'].map((key) => `kv put K ${key} v`)]
const OBJECTS = ['object add O', ...['a', 'b'].map((name) => `object put O LICENSE --name ${name}`)]
const LETTERS = ['dead-letters setup', ...stream('A'), 'consumer next A W --term --count 3']

/** Commands that send several changes, with what prepares them. */
const COMMANDS: [string, string[]][] = [
  ["stream rm 'A*' --force", [...stream('A1'), ...stream('A2')]],
  ["stream purge 'A*' --force", [...stream('A1'), ...stream('A2')]],
  ['stream edit A --add-subject other --force', stream('A')],
  ['consumer add A W --pull --defaults --max-deliver 5 --pause 2099-01-01T00:00:00Z', stream('A')],
  ['consumer copy A W COPY', stream('A')],
  ["kv purge K 'a.*' --force", KEYS],
  ['kv compact K --force', [...KEYS, 'kv del K a.1 --force', 'kv del K b --force']],
  ['object del O a --force', OBJECTS],
  ['dead-letters setup', []],
  ['dead-letters drop --all --force', LETTERS],
]

async function prepare(lines: string[]) {
  const {nats, url} = pickAccount()
  for (const {code, stderr} of await nats.each(lines)) expect(code, stderr).toBe(0)
  const {api} = await connectTo(url)
  if (lines === LETTERS) {
    await until(async () => (await api('STREAM.INFO.DEAD_LETTERS')).state.messages === 3)
  }

  const describe = async () => {
    const {streams} = await api('STREAM.LIST')
    const counts = (streams ?? []).map(({state}: {state: {messages: number}}) => state.messages)
    return {counts, settings: (await nats('export')).stdout}
  }
  return {nats, url, describe}
}

test.each(COMMANDS)('%s ends the same if it is killed and run again', async (line, setUp) => {
  const undisturbed = await prepare(setUp)
  expect((await undisturbed.nats(line)).code).toBe(0)
  const expected = await undisturbed.describe()

  for (let at = 2, wasKilled = true; wasKilled; at++) {
    const {nats, url, describe} = await prepare(setUp)
    wasKilled = await killAt(nats, url, line, at)
    await nats(line)
    expect(await describe(), `killed at message ${at}`).toEqual(expected)
  }
})
