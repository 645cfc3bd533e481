import {expect, test} from 'vitest'
import {renderRecord} from '#core/output/layout/record.ts'

test('renders very many lines', () => {
  const lines = Array(300_000).fill('x').join('\n')
  const rows = Array.from({length: 300_000}, (_, i): [string, number] => [`${i}`, i])
  expect(renderRecord('Many', [{rows: [['Text', lines]]}, {rows}]).split('\n')).toHaveLength(
    600_003,
  )
})

test('aligns the labels of all sections and omits undefined values', () => {
  const text = renderRecord('Information', [
    {
      rows: [
        ['Name', 'A'],
        ['Gone', undefined],
        ['Many', ['one', 'two\nlines']],
      ],
    },
    {title: 'Empty', rows: [['Gone', undefined]]},
    {title: 'Limits', rows: []},
    {title: 'Deep', indent: 4, rows: [['A long label', 0], null, ['On', false]]},
  ])
  expect(text).toBe(`Information

          Name: A
          Many: one
                two
                lines

Limits:

    Deep:

      A long label: 0

                On: false`)
})
