import {expect, test} from 'vitest'
import {KINDS, readEvent} from '#topics/events/event.ts'
import {selectSources} from '#topics/events/follow.ts'
import {messageTypes} from '#topics/schema/types.ts'

const describe = (body: unknown, subject = 'x') =>
  readEvent(subject, JSON.stringify(body), 0).description

test('describes each event that has a schema', () => {
  const isEvent = /\.(advisory|metric)\.|^io\.nats\.micro\..*(ping|info|stats)_response$/
  expect([...KINDS.keys()].sort()).toEqual(messageTypes.filter((type) => isEvent.test(type)))
})

test('describes each kind of event with any fields', () => {
  for (const type of KINDS.keys()) {
    for (const odd of [undefined, null, 7, 'x', [], [null], {}, {name: 1}]) {
      const fields = [
        'client',
        'server',
        'replicas',
        'endpoints',
        'state',
        'response',
        'end',
        'sent',
        'peer',
        'stream',
      ]

      const {label, line, title, facts} = describe({
        type,
        ...Object.fromEntries(fields.map((name) => [name, odd])),
      })!

      expect(
        [label, line, title, ...Object.values(facts).flat()].every(
          (text) => typeof text === 'string',
        ),
      ).toBe(true)
      expect(line).not.toMatch(/undefined|null|NaN|\[object/)
    }
  }
})

test('describes events that tests cannot trigger', () => {
  const type = (name: string) => ({type: `io.nats.${name}`})
  const server = {name: 'N1', cluster: 'C1', ver: '2.15.1'}
  const lines = [
    describe({...type('jetstream.advisory.v1.server_out_of_space'), server: 'N1', cluster: 'C1'}),
    describe({
      ...type('jetstream.advisory.v1.server_removed'),
      server: 'N1',
      server_id: 'ID',
      cluster: 'C1',
    }),
    describe({
      ...type('server.advisory.v1.ocsp_peer_reject'),
      server,
      kind: 'Client',
      peer: {subject: 'CN=shop'},
      reason: 'client not OCSP verified',
    }),
    describe({
      ...type('server.metric.v1.service_latency'),
      status: 504,
      description: 'Service Timeout',
    }),
    describe({
      ...type('server.advisory.v1.account_connections'),
      server,
      acc: 'APP',
      conns: 1,
      leafnodes: 2,
    }),
    describe({
      ...type('server.advisory.v1.client_disconnect'),
      client: {id: 7, acc: 'A', kind: 'Leafnode', name: 'edge'},
    }),
  ]

  expect(lines.map((event) => [event!.severity, `[${event!.label}] ${event!.line}`])).toEqual([
    ['critical', '[Out of Space] N1 switched JetStream off'],
    ['warning', '[Peer Removed] N1 from cluster C1'],
    ['warning', '[OCSP Reject] CN=shop at N1: client not OCSP verified'],
    ['warning', '[Service Latency] 504 Service Timeout'],
    ['info', '[Account Connections] APP at N1: 1 client, 2 leafnodes'],
    ['warning', '[Disconnection] leafnode: edge cid: 7 in account A: '],
  ])
})

test('omits subjects that another one covers', () => {
  const subjects = (choice: object, prefix?: string) =>
    selectSources({'srv-advisory': false, ...choice}, prefix).map(([, subject]) => subject)
  expect(subjects({'js-advisory': true, subjects: ['$JS.EVENT.>', 'a', 'a']})).toEqual([
    '$JS.EVENT.>',
    'a',
  ])
  expect(subjects({'js-metric': true}, 'js.events')).toEqual(['js.events.METRIC.>'])
})
