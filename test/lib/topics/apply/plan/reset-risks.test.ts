import {expect, test} from 'vitest'
import {BUCKET_FIELDS} from '#core/jetstream/bucket/fields.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {CONSUMER_RESET_RISKS, STREAM_RESET_RISKS} from '#topics/apply/plan/reset-risks.ts'

test.each([
  ['streams', STREAM_FIELDS, STREAM_RESET_RISKS],
  ['buckets', BUCKET_FIELDS, STREAM_RESET_RISKS],
  ['consumers', CONSUMER_FIELDS, CONSUMER_RESET_RISKS],
])('each field of %s has a decision whether its reset can lose messages', (_, fields, risks) => {
  expect(Object.keys(risks).sort()).toEqual(Object.keys(fields).sort())
})
