// Which kind of consumer a read tries after one has fallen silent.

import {expect, test} from 'vitest'
import {ModeChoice} from '#core/jetstream/read/mode-choice.ts'
import type {OrderedConsumer} from '#core/jetstream/read/ordered.ts'
import type {ReadSession} from '#core/jetstream/read/session.ts'
import type {Slice} from '#core/jetstream/read/slice.ts'

const createChoice = () => new ModeChoice({api: {isForeign: false}} as ReadSession, {} as Slice)
const silent = (hasResponded: boolean) => ({hasResponded: () => hasResponded}) as OrderedConsumer

test('a silent push consumer is replaced with a pull consumer', () => {
  const choice = createChoice()
  expect(choice.current).toBe('push')
  choice.noteSilence(silent(true))
  expect([choice.current, choice.hasFallenBack]).toEqual(['pull', true])
})

test.each([
  ['pulls a last time if nothing has arrived', false, 'pull'],
  ['keeps pushing if something has arrived', true, 'push'],
])('a user who may not pull %s', (_, hasResponded, mode) => {
  const choice = createChoice()
  choice.notePullDenied()
  choice.noteSilence(silent(hasResponded))
  expect([choice.current, choice.isPullDenied]).toEqual([mode, true])
})
