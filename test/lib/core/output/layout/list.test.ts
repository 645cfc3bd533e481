import {expect, test} from 'vitest'
import {renderList} from '#core/output/layout/list.ts'

const same = (text: unknown) => text as string
const styles = {red: same, yellow: same, green: same, cyan: same, bold: same, inverse: same}
const HEAD = ['Name', 'Subjects', 'Messages', 'Size', 'Problem']
const LAYOUT = {main: 'Problem', shorten: ['Subjects', 'Name'], drop: ['Size', 'Subjects']}
const PROBLEM = 'NEW has 5 unacknowledged messages, as many as it may: nothing more is delivered'
const render = (width: number, rows: string[][]) =>
  renderList(
    HEAD,
    rows.map((cells) => ({cells})),
    {...LAYOUT, width, styles, selected: 0},
  ).map(String)

test('a long name does not hide other columns', () => {
  const rows = [['ORDERS', 'orders.>', '4,210', '1.2 MiB', '']]
  const [head] = render(80, rows)
  const [other, , long] = render(80, [...rows, ['X'.repeat(200), 'x', '1', '1 B', '']])
  expect(head!.trim().split(/ +/)).toEqual(['Name', 'Subjects', 'Messages', 'Size'])
  expect(other!.trim().split(/ +/)).toEqual(['Name', 'Subjects', 'Messages', 'Size'])
  expect(long).toMatch(/^ {2}X+… {2}x +1 +1 B$/)
})

test('the problem gets the remaining space', () => {
  const rows = [
    ['ORDERS', 'orders.>', '4,210', '1.2 MiB', PROBLEM],
    ['X'.repeat(200), 'x', '1', '1 B', ''],
  ]
  expect(render(80, rows)[1]).toMatch(/ NEW has 5 unacknowledged messages, as m.*…$/)
  expect(render(160, rows)[1]).toMatch(/ORDERS .* 4,210 .* NEW has 5 .* nothing more is delivered$/)

  for (const width of [10, 20, 40, 80, 160]) {
    for (const line of render(width, rows)) expect(line.length).toBeLessThanOrEqual(width)
  }
})
