import {describe, expect, test} from 'vitest'
import {atMostOne, type Contradictions, refuseContradictions} from '#core/flags/usage.ts'

type Flags = {
  all?: boolean
  last?: boolean
  since?: number
  ack?: boolean
  raw?: boolean
  tag?: string[]
}

describe('contradicting flags', () => {
  const table: Contradictions<Flags> = {raw: ['tag', 'no-ack'], 'no-ack': ['all']}
  const starts = atMostOne(['all', 'last', 'since'])

  test.each<[Flags, string]>([
    [{raw: true, tag: ['a']}, '--raw and --tag contradict each other'],
    [{raw: true, ack: false}, '--raw and --no-ack contradict each other'],
    [{ack: false, all: true}, '--no-ack and --all contradict each other'],
    [{since: 0, all: true}, '--all and --since contradict each other'],
    [{last: true, since: 5}, '--last and --since contradict each other'],
  ])('%j are refused', (flags, message) => {
    expect(() => refuseContradictions(flags, table, starts)).toThrow(message)
  })

  test.each<Flags>([
    {},
    {raw: true, ack: true},
    {raw: false, tag: ['a']},
    {all: true, last: false},
    {since: 0},
  ])('%j are accepted', (flags) => {
    expect(() => refuseContradictions(flags, table, starts)).not.toThrow()
  })
})
