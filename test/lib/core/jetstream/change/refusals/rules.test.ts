import {describe, expect, test} from 'vitest'
import type {RefusalRule} from '#core/jetstream/change/refusal.ts'
import {CONSUMER_RULES, OLD_CONSUMER_RULES} from '#core/jetstream/change/refusals/consumer-rules.ts'
import {STREAM_RULES} from '#core/jetstream/change/refusals/stream-rules.ts'
import {testRules, toConsumer, toStream} from './compare-rules.ts'
import {CONSUMER_EXAMPLES, STREAM_EXAMPLES} from './examples.ts'

/** The rules that are not the first one to refuse any of the requests. */
function listUntested<T>(rules: RefusalRule<T>[], requests: T[]): RefusalRule<T>[] {
  const tested = requests.map((request) => rules.find(([, , isBroken]) => isBroken(request)))
  return rules.filter((rule) => !tested.includes(rule))
}

test('each rule has an example', () => {
  const streams = STREAM_EXAMPLES.map(({refused}) => toStream(refused))
  expect(listUntested(Object.values(STREAM_RULES).flat(), streams)).toEqual([])

  const consumers = CONSUMER_EXAMPLES.map(({refused, stream, neighbour}) => ({
    config: toConsumer(refused),
    stream: toStream(stream),
    others: neighbour ? [toConsumer(neighbour)] : [],
  }))
  const rules = [CONSUMER_RULES, OLD_CONSUMER_RULES].flatMap((one) => Object.values(one).flat())
  expect(listUntested(rules, consumers)).toEqual([])
})

describe.each(['2.9', '2.10', 'newest'] as const)('server: %s', testRules)
