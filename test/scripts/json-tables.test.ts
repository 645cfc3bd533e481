import {expect, test} from 'vitest'
import {jsonTables} from '../../scripts/docs/json-tables.mjs'

const NUMBER = {kind: 'number'}
const MANY = [...'abcdefghijklm']

const object = (types: Record<string, object>, text = '') => ({
  kind: 'object',
  members: Object.entries(types).map(([name, type]) => ({name, type, text})),
})
const withMembers = (names: string[], type: object = NUMBER, text = '') =>
  object(Object.fromEntries(names.map((name) => [name, type])), text)

function listRows(type: object): string[] {
  const {outputOf} = jsonTables(
    {command: {forms: [{type}]}},
    {
      page: '',
      table: (_: string[], rows: string[][]) =>
        rows.map((row) => row.join(' ').replaceAll('`', '').trim()),
      prose: (text: string) => text,
    },
  )
  return outputOf('command')[1]
}

test('many fields that differ only in their names are described once', () => {
  const changes = withMembers(MANY, withMembers(['old', 'new']))
  expect(listRows(object({figures: withMembers(MANY), changes}))).toEqual([
    'figures object',
    'figures.NAME number NAME is a, b, c, d, e, f, g, h, i, j, k, l or m.',
    'changes object',
    'changes.NAME object The same names as in figures.NAME.',
    'changes.NAME.old number',
    'changes.NAME.new number',
  ])
})

test('fields keep their rows if they are few, have descriptions, or differ', () => {
  expect(listRows(withMembers(MANY.slice(1)))).toHaveLength(12)
  expect(listRows(withMembers(MANY, NUMBER, 'Bytes.'))).toHaveLength(13)

  const different = withMembers(MANY)
  different.members[5]!.type = {kind: 'string'}
  expect(listRows(different)).toHaveLength(13)
})

test('a repeated object refers to the first one, unless it is small or differs', () => {
  const twice = (first: object, second = first) => listRows(object({first, second}))
  const large = withMembers([...'abcd'])
  expect(twice(large).slice(5)).toEqual(['second object, with the fields of first'])
  expect(twice(large, withMembers([...'abcd'], {kind: 'string'}))).toHaveLength(10)
  expect(twice(withMembers([...'abc']))).toHaveLength(8)
})
