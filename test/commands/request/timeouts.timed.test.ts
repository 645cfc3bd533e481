import type {Msg} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer()
const {nc} = await connectTo(url)

test('a line of stdin without a reply does not affect the others', async () => {
  nc.subscribe('picky', {callback: (_, msg) => void (msg.string() === 'yes' && msg.respond('yes'))})

  const {stdout, stderr, code} = await nats('req picky --send-on newline --timeout 1s -r', {
    stdin: 'yes\nno\nyes\n',
  })
  expect([stdout, code]).toEqual(['yes\nyes\n', 9])
  expect(stderr).toMatch(
    /^\S+ no reply on "picky" within 1s\nnats: error: 1 of 3 requests not answered, or answered incompletely\n/,
  )
})

test('a late reply to an earlier request is ignored', async () => {
  const waiting: Msg[] = []
  nc.subscribe('tardy', {
    callback: (_, msg) => {
      waiting.push(msg)
      if (waiting.length === 2) for (const one of waiting) one.respond(one.string())
    },
  })

  const {stdout, code} = await nats('req tardy {{Count}} --count 2 --timeout 2s -r')
  expect([stdout, code]).toEqual(['2\n', 9])
})
