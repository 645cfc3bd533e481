import {expect, test} from 'vitest'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {listReachableConsumers} from '#core/jetstream/api/consumers.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'

const items = [
  {name: 'A', config: {}},
  {name: '', config: {durable_name: 'B'}},
  {name: '', config: {}},
]

test.each([
  ['the only other missing name', ['B', 'C'], ['A', 'B offline', 'C offline']],
  ['no name if several are possible', ['B', 'C', 'D'], ['(unnamed) offline', 'A', 'B offline']],
])('a nameless offline consumer gets %s', async (_, missing, expected) => {
  const asIfPermitted = {list: () => Promise.reject(new Error('the names may not be listed'))}
  const list = async () => ({items, missing, offline: {}})
  const api = {list, asIfPermitted} as unknown as JetStreamApi
  const listing = await listReachableConsumers(api, 'S')
  const shown = listing.items.map((item) => (isOnline(item) ? item.name : `${item.name} offline`))
  expect(shown).toEqual(expected)
})
