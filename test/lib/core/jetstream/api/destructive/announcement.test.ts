import {expect, test} from 'vitest'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import * as requests from '#core/jetstream/api/destructive/requests.ts'

const other = Announcement.forOwnData('OTHER')
const consumer = {stream: 'S', consumer: 'C'}
const server = {name: 'n1', peer: 'p'}

const CALLS: Record<keyof typeof requests, (api: JetStreamApi) => Promise<unknown>> = {
  sendNewStream: (api) => requests.sendNewStream(api, {name: 'S'}, other),
  sendStreamUpdate: (api) => requests.sendStreamUpdate(api, {name: 'S'}, other),
  beginRestore: (api) => requests.beginRestore(api, {config: {name: 'S'}, state: {}}, other),
  deleteStream: (api) => requests.deleteStream(api, 'S', other),
  purgeStream: (api) => requests.purgeStream(api, 'S', {}, other),
  deleteMessage: (api) => requests.deleteMessage(api, 'S', {seq: 1}, other),
  removeReplica: (api) => requests.removeReplica(api, 'S', 'p', other),
  evacuateStream: (api) => requests.evacuateStream(api, 'S', 'p', other),
  evacuateConsumer: (api) => requests.evacuateConsumer(api, {...consumer, peer: 'p'}, other),
  cancelMove: (api) => requests.cancelMove(api, 'S', other),
  sendConsumer: (api) => requests.sendConsumer(api, 'S', {name: 'C'}, other),
  resetConsumer: (api) => requests.resetConsumer(api, consumer, other),
  deleteConsumer: (api) => requests.deleteConsumer(api, 'S', 'C', other),
  removeServer: (api) => requests.removeServer(api, server, other),
  evacuateServer: (api) => requests.evacuateServer(api, server, other),
  purgeAccount: (api) => requests.purgeAccount(api, 'A', other),
}

test.each(Object.entries(CALLS))(
  '%s sends nothing with the announcement of another stream',
  async (_, call) => {
    const sent: string[] = []
    const api = {request: async (subject: string) => sent.push(subject)} as unknown as JetStreamApi
    await expect(async () => call(api)).rejects.toThrow(/^no loss of stream .* was announced$/)
    expect(sent).toEqual([])
  },
)
