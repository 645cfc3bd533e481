// Each rule of stream-checks.ts. The one that needs a cluster is in stream-rules.slow.test.ts.
import {describe} from 'vitest'
import {accountsConfig, createAccountPicker, startServer} from '#support/servers/server.ts'
import {type Rule, testRule} from './stream-rules.ts'

const HOUR = 3600e9
const server = await startServer({jetstream: true, config: accountsConfig(70)})
const pickAccount = createAccountPicker(server)

const BUCKET = {subjects: ['$KV.B.>'], max_msgs_per_subject: 1, allow_direct: true}
const MIRROR = {mirror: {name: 'KV_ORIGIN'}, max_msgs_per_subject: 1, allow_direct: true}

const RULES: (Rule & {rule: string})[] = [
  {
    rule: 'findStreamWarnings',
    applies: 'create update recreate',
    before: BUCKET,
    after: {max_bytes: 10},
    flags: '--max-bytes 10',
    bucketFlags: '--max-bucket-size 10',
    says: 'no message fits',
  },
  {
    rule: 'findOriginWarnings',
    applies: 'create update recreate',
    before: BUCKET,
    after: {sources: [{name: 'KV_MISSING'}]},
    flags: '--source KV_MISSING',
    bucketFlags: '--source MISSING',
    says: 'its origin, stream KV_MISSING, does not exist',
  },
  {
    rule: 'checkAddedSources',
    applies: 'create update recreate',
    setUp: ['kv add ORIGIN', 'kv add COPY --mirror ORIGIN'],
    before: BUCKET,
    after: {sources: [{name: 'KV_COPY', filter_subject: '$KV.COPY.>'}]},
    flags: `--source '{"name":"KV_COPY","filter_subject":"$KV.COPY.>"}'`,
    bucketFlags: '--source COPY',
    says: 'bucket COPY is a mirror',
    isRefused: true,
  },
  {
    rule: 'checkTtlOfMirror, longer',
    applies: 'create update recreate',
    setUp: ['kv add ORIGIN --ttl 2h'],
    before: {...MIRROR, max_age: 2 * HOUR},
    after: {max_age: 3 * HOUR},
    flags: '--max-age 3h',
    bucketFlags: '--ttl 3h',
    says: 'can get expired keys from this mirror',
  },
  {
    rule: 'checkTtlOfMirror, shorter',
    applies: 'create update recreate',
    setUp: ['kv add ORIGIN --ttl 2h'],
    before: {...MIRROR, max_age: 2 * HOUR},
    after: {max_age: HOUR},
    flags: '--max-age 1h',
    bucketFlags: '--ttl 1h',
    says: 'with a shorter TTL than its origin',
    isRefused: true,
  },
  {
    rule: 'refuseShorterMirrors',
    applies: 'update recreate',
    before: {...BUCKET, max_age: HOUR},
    next: ['kv add COPY --mirror B'],
    after: {max_age: 2 * HOUR},
    flags: '--max-age 2h',
    bucketFlags: '--ttl 2h',
    says: 'raise the TTL of the mirrors first: nats kv edit COPY --ttl 2h0m0s',
    isRefused: true,
  },
  {
    rule: 'findHarmedConsumers',
    applies: 'update recreate',
    before: {...BUCKET, subjects: ['$KV.B.>', 'old']},
    next: ['consumer add KV_B READER --filter old --pull --defaults'],
    after: {subjects: ['$KV.B.>']},
    flags: `--subjects '$KV.B.>'`,
    says: 'matches their filter: READER',
  },
  {
    rule: 'findLaggingRemovedSources',
    applies: 'update',
    // The full stream cannot take the messages of its source.
    setUp: ['stream add FEED --subjects feed --defaults', 'pub feed x --count 50 --jetstream'],
    before: {subjects: [], sources: [{name: 'FEED'}], max_msgs: 1, discard: 'new'},
    isReady: ({sources}) => Boolean(sources?.[0]?.lag),
    after: {subjects: ['other'], sources: []},
    says: 'the source FEED is removed with at least',
  },
]

describe.each(RULES)('$rule', (rule) => {
  testRule(rule, () => pickAccount().nats)
})
