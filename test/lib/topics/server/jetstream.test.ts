import {expect, test} from 'vitest'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {askJetStream} from '#topics/server/jetstream.ts'

const respond = (name: string, data: object, domain = '') =>
  ({server: {name, id: name, cluster: 'C', domain}, data}) as ServerResponse

const read = (answers: ServerResponse[], account?: string) =>
  askJetStream(async (_kind, _options, onAnswer) => answers.forEach(onAnswer), {}, account)

test.each([
  ['a', 'b', 'c'],
  ['b', 'a', 'c'],
  ['b', 'c', 'a'],
])(
  'the leader describes the meta group if %s, %s and %s answer in this order',
  async (...names) => {
    const meta_cluster = {name: 'C', leader: 'a', cluster_size: 3, replicas: [{name: 'b'}]}
    const {groups} = await read(names.map((name) => respond(name, {meta_cluster})))
    expect(groups).toMatchObject([{cluster: 'C', answered: 3, peers: [{name: 'a'}, {name: 'b'}]}])
  },
)

test('a server with several pages counts once, with the leaders on all of them', async () => {
  const page = respond('a', {
    streams: 2,
    meta_cluster: {leader: 'a', cluster_size: 2},
    account_details: [{stream_detail: [{consumer_detail: [{cluster: {name: 'C', leader: 'b'}}]}]}],
  })
  expect(await read([page, page, respond('off', {disabled: true})])).toMatchObject({
    usage: [{server: 'a', streams: 2}],
    groups: [{answered: 1}],
    leaders: [
      {server: 'a', streams: 2, consumers: 0},
      {server: 'off', streams: 0},
    ],
  })
})

test('the usage of an account is that of its streams, and 0 on a server without it', async () => {
  const stream = {state: {messages: 2, bytes: 10, consumer_count: 3}}
  const account_details = [{storage: 20, stream_detail: [stream, stream]}]
  const answers = [respond('a', {storage: 99, account_details}), respond('b', {storage: 99})]
  expect((await read(answers, 'APP')).usage).toMatchObject([
    {streams: 2, consumers: 6, messages: 4, bytes: 20, storage: 20},
    {streams: 0, storage: 0},
  ])
})

test('meta groups of different domains stay apart without a leader', async () => {
  const {groups} = await read([
    respond('h1', {meta_cluster: {cluster_size: 5}}, 'hub'),
    respond('l1', {meta_cluster: {cluster_size: 3}}, 'leaf'),
    respond('h2', {meta_cluster: {cluster_size: 5}}, 'hub'),
  ])
  expect(groups.toSorted((a, b) => a.size - b.size)).toMatchObject([
    {size: 3, answered: 1},
    {size: 5, answered: 2},
  ])
})
