import {expect, test} from 'vitest'
import type {Servers} from '#core/system-api/servers.ts'
import {forecastRemovedServer} from '#topics/server/removal.ts'

/** The stream on n1 is at 100, and keeps growing. Its copy on n2 is at each of `copied` in turn. */
async function forecast(...copied: number[]) {
  const answer = (name: string, last?: number) => {
    const stream = {name: 'ORDERS', state: {messages: last, last_seq: last}}
    return {server: {name}, data: {account_details: [{name: 'APP', stream_detail: [stream]}]}}
  }
  const ask = async ({select}: {select?: object}, read: (answer: object) => void) => {
    read(answer('n1', select ? 100 : 200))
    if (!select) read(answer('n2', copied.shift()))
  }
  const {forecasts} = await forecastRemovedServer({ask} as unknown as Servers, 'n1', true, '2.15.4')
  return forecasts.flatMap(({descriptions}) => descriptions)
}

test('a partial copy does not count', async () => {
  expect(await forecast(10, 99)).toEqual(['its only complete copy is on n1, with 100 messages'])
})

test('a copy counts if it reaches the sequence of a second earlier', async () => {
  expect(await forecast(90, 100)).toEqual([])
})
