import {describe, expect, test, vi} from 'vitest'
import {Progress, rateLine, sparkline} from '#core/output/live/progress.ts'

test('a progress bar shows the total and the time left', () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0)
  const progress = new Progress(4 * 2 ** 20, 'bytes')
  now.mockReturnValue(2000)
  progress.update(2 ** 20)
  expect(progress.bar()).toMatch(/^ 25%.* \[1\.0 MiB in 2\.00s; 512 KiB\/s\] of 4\.0 MiB, 6s left$/)
  progress.update(4 * 2 ** 20)
  expect(progress.bar()).toMatch(/\/s\]$/)
  now.mockRestore()
})

const marks = (count: number, perSecond: (i: number) => number) => {
  const all = [{done: 0, elapsed: 0}]
  for (let i = 1; i < count; i++) {
    all.push({done: all.at(-1)!.done + perSecond(i) / 4, elapsed: 250 * i})
  }
  return all
}
const whole = ({before, plot, after}: ReturnType<typeof rateLine>) => before + plot + after

test('a sparkline is relative to the largest value', () => {
  expect(sparkline([0, 1, 2, 4, 8])).toBe('▁▂▃▅█')
  expect(sparkline([0, 0])).toBe('▁▁')
  expect(sparkline([])).toBe('')
})

test('a rate line has a bar, the rate, a plot and the time left', () => {
  const line = rateLine(
    {total: 1000},
    marks(5, (i) => 100 * i),
    100,
  )
  expect(whole(line)).toBe(
    ' 25% ║██████████░░░░░░░░░░░░░░░░░░░░░░░░░░░░░░║      250 msgs/s ▃▅▇█  3.00s left',
  )
})

test('the rate covers the last second', () => {
  const {before} = rateLine(
    {},
    marks(20, (i) => (i < 10 ? 100 : 400)),
    100,
  )
  expect(before).toContain('400 msgs/s')
})

test('the end is the duration or the number of messages, whichever comes first', () => {
  expect(
    whole(
      rateLine(
        {duration: 10_000},
        marks(21, () => 100),
        100,
      ),
    ),
  ).toMatch(/^ 50% .* {2}5\.00s left$/)
  expect(
    whole(
      rateLine(
        {duration: 10_000, total: 550},
        marks(21, () => 100),
        100,
      ),
    ),
  ).toMatch(/^ 90% .* {2}1\.00s left$/)
})

test('without an end there is no bar', () => {
  expect(
    whole(
      rateLine(
        {label: 'Run 1 of 2'},
        marks(9, () => 100),
        100,
      ),
    ),
  ).toMatch(/^Run 1 of 2 {2}200 messages +100 msgs\/s █+ {2}2\.00s$/)
})

test('without progress, there is a text with the elapsed time', () => {
  expect(
    whole(rateLine({waiting: 'Waiting for the first message'}, [{done: 0, elapsed: 12_400}], 100)),
  ).toBe('Waiting for the first message, 12.00s')
})

describe('is never wider than the terminal', () => {
  const options = [
    {},
    {total: 1e12},
    {duration: 1e9, label: 'Run 100 of 1000'},
    {waiting: 'Waiting for the first message'},
  ]
  test.each(options)('%j', (option) => {
    for (const count of [1, 2, 30]) {
      for (let width = 1; width < 130; width++) {
        expect(
          [
            ...whole(
              rateLine(
                option,
                marks(count, () => 12_345_678),
                width,
              ),
            ),
          ].length,
        ).toBeLessThanOrEqual(width)
      }
    }
  })
})
