import {expect, test} from 'vitest'
import {reportTable} from '#topics/server/report.ts'

test('grouped columns are empty up to the first that differs from the row above', () => {
  const rows = ['a x 1', 'a x 2', 'a y 3', 'b y 4'].map((row) => {
    const [server, kind, id] = row.split(' ')
    return {server, kind, id}
  })
  const columns = {server: 'Server', kind: 'Kind', id: 'ID'}
  const table = reportTable('', columns, rows, {grouped: ['server', 'kind']}).text()
  expect(String(table)).toMatch(/│ a +│ x +│ +1 │\n│ +│ +│ +2 │\n│ +│ y +│ +3 │\n│ b +│ y +│ +4 │/)
})
