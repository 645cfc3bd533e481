import {describe, expect, test} from 'vitest'
import {createResult, createRun, totals} from '#support/fixtures/bench-results.ts'
import {groupResults, renderGroup} from '#topics/bench/report/compare/compare.ts'
import {findProblem} from '#topics/bench/report/compare/read.ts'
import {toCsv} from '#topics/bench/report/files.ts'
import {toHtml} from '#topics/bench/report/html/page.ts'
import {renderResult} from '#topics/bench/report/text.ts'
import {compareWithThreshold, parseAssertion} from '#topics/bench/result/assertions.ts'
import {findFailure} from '#topics/bench/result/failure.ts'
import type {BenchmarkResult} from '#topics/bench/result/result.ts'
import {labelResults} from '#topics/bench/result/selection.ts'

function createPub(notSent: number, unanswered: number): BenchmarkResult {
  const parts = {sent: 1000 + unanswered, not_sent: notSent, unanswered}
  return createResult('pub', [createRun([parts], parts)])
}

const complete = createPub(0, 0)
const stalled = createPub(77, 33)
/** Like a result of version 0.3.0. */
const old = createResult('pub', [createRun([{}])])

const holds = (assertion: string, result: BenchmarkResult) =>
  compareWithThreshold(parseAssertion(assertion), result, result).held

describe('messages that were not sent or not answered', () => {
  test.each<[string, (result: BenchmarkResult) => unknown, RegExp]>([
    ['text', renderResult, /Not Sent: 77\s+Unanswered: 33/],
    ['CSV', (result) => toCsv([result]), /,Lost,Errors,NotSent,Unanswered\n.*,0,77,33\n/],
    ['HTML', (result) => toHtml(labelResults([result])), /33<small>unanswered.*77 not sent/],
  ])('are in the %s, if there are any', async (_, render, pattern) => {
    expect(String(await render(stalled))).toMatch(pattern)
    expect(String(await render(complete))).not.toMatch(/unanswered|not ?sent/i)
  })

  test('are in a comparison, if there are any', () => {
    const compare = (...results: BenchmarkResult[]) =>
      String(renderGroup(groupResults(results.map((result) => [{file: 'a', result}]))[0]!))
    expect(compare(old, stalled)).toMatch(/Unanswered\W+not measured\W+33/)
    expect(compare(old, complete)).not.toContain('Unanswered')
  })

  test.each(['not_sent <= 0', 'unanswered <= 0', 'sent == 1000'])('are seen by %s', (text) => {
    expect([complete, stalled, old].map((one) => holds(text, one))).toEqual([true, false, false])
  })

  test('fail assertions on the rate, which leaves out the unanswered ones', () => {
    const results = [complete, createPub(77, 0), stalled, old]
    expect(results.map((one) => holds('rate >= 1', one))).toEqual([true, true, false, true])
  })

  test('are seen in both groups of pubsub', () => {
    const publishers = totals({sent: 1002, not_sent: 5, unanswered: 2})
    const result = createResult('pubsub', [createRun([{}], {publishers, unanswered: 1})])
    const assertions = ['sent == 1002', 'not_sent == 5', 'unanswered == 3']
    expect(assertions.filter((text) => !holds(text, result))).toEqual([])
    expect(holds('lost <= 0', result)).toBe(false)
  })

  test('are checked when a result is read', () => {
    expect([stalled, old].map(findProblem)).toEqual([undefined, undefined])
    expect(findProblem(createPub(-1, 0))).toBe('runs[0].not_sent is not a number from 0 up')
  })
})

test('unanswered messages fail a benchmark, but a rate that is too high does not', () => {
  const failure = findFailure(stalled, undefined)
  expect([failure?.message, failure?.exitCode]).toEqual(['33 messages unanswered', 9])
  expect(findFailure(createPub(77, 0), undefined)).toBeUndefined()
})
