import {startCluster} from '#support/servers/server.ts'
import {testRule} from './stream-rules.ts'

const {nats} = await startCluster(3, {jetstream: true})

const INTEREST_MOVE = {
  applies: 'update',
  before: {subjects: ['jobs'], retention: 'interest'},
  next: ['consumer add KV_B WORKER --pull --defaults'],
  after: {num_replicas: 3},
  flags: '--replicas 3',
  bucketFlags: '--replicas 3',
  says: 'unread messages',
}

testRule(INTEREST_MOVE, async () => {
  await nats.each(['stream rm KV_B --force --ignore-not-found'])
  return nats
})
