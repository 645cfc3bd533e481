import {hash} from 'node:crypto'
import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {ROOT} from '#support/program/build.ts'

const UPSTREAM = 'node_modules/@nats-io/transport-node/lib/node_transport.js'
const COMPARED = '010572f41ddac6c79501cf0e863a3c4d5a207f0b1a7e8cc7cf5eeffbed874680'

test('the transport of nats.js is the one that ours was compared with', () => {
  const advice = `${UPSTREAM} has changed. Compare it with its previous version, take over any fix into src/lib/core/wire/transport.ts, and then update COMPARED.`
  expect(hash('sha256', readFileSync(join(ROOT, UPSTREAM))), advice).toBe(COMPARED)
})
