import {afterEach, describe, expect, test, vi} from 'vitest'
import {renderTable} from '#core/output/layout/table.ts'
import type {Span} from '#core/output/sanitize.ts'
import {useColorScheme} from '#core/output/sanitize.ts'

afterEach(() => useColorScheme(() => ''))

const on = (columns: number, table: Span, colors = false) =>
  [...table.renderPieces({terminal: true, colors, columns})].join('')

describe('a framed table', () => {
  test('has lines below title and head', () => {
    const rows = [
      ['one', 'first one'],
      ['two*', ''],
    ]
    expect(String(renderTable('Known Contexts', ['Name', 'Description'], rows))).toBe(
      [
        '╭────────────────────╮',
        '│   Known Contexts   │',
        '├──────┬─────────────┤',
        '│ Name │ Description │',
        '├──────┼─────────────┤',
        '│ one  │ first one   │',
        '│ two* │             │',
        '╰──────┴─────────────╯',
      ].join('\n'),
    )
  })

  test('has a line above the totals, and aligns amounts to the right', () => {
    const rows = [
      ['a', 1],
      ['b', 1234],
    ]
    expect(String(renderTable('', ['Subject', 'Count'], rows, {totals: ['Totals', 1235]}))).toBe(
      [
        '╭─────────┬───────╮',
        '│ Subject │ Count │',
        '├─────────┼───────┤',
        '│ a       │     1 │',
        '│ b       │  1234 │',
        '├─────────┼───────┤',
        '│ Totals  │  1235 │',
        '╰─────────┴───────╯',
      ].join('\n'),
    )
  })

  test.each([
    ['numbers', ['7', '1,234', '-0.5'], true],
    ['sizes and rates', ['142 B', '1.5 MiB', '12K', '3 KiB/s', '-'], true],
    ['durations', ['5m8s', '88µs', '26h0m0s', 'never', ''], true],
    ['pairs of them', ['902 / 567 KiB', '0 / 0 B', '990 (-1%)', '1\n22'], true],
    ['versions', ['2.15.1', '2.9.10'], false],
    ['addresses and times', ['10.0.0.1', '2026-11-21 21:13:05'], false],
    ['numbers and names', ['12', 'ORDERS'], false],
    ['no numbers', ['-', 'never', ''], false],
  ])('aligns columns of %s', (_, cells, right) => {
    const table = renderTable(
      '',
      ['A head that is wider'],
      cells.map((cell) => [cell]),
    )
    expect(String(table).split('\n')[3]!.startsWith('│  ')).toBe(right)
  })

  test('centers its title', () => {
    const [, title] = String(
      renderTable('Count', ['Number', 'Name'], [[1, 'a']], {right: ['Number']}),
    ).split('\n')
    expect(title).toBe('│     Count     │')
  })

  test('has only a head without rows', () => {
    expect(String(renderTable('T', ['A'], []))).toBe(
      ['╭───╮', '│ T │', '├───┤', '│ A │', '╰───╯'].join('\n'),
    )
  })

  test('aligns columns with wide characters, line breaks and long titles', () => {
    const rows = [
      ['日本', 'e\u0301\nsecond'],
      ['🚀', ''],
    ]
    expect(String(renderTable('A title that is wider', ['A', 'B'], rows))).toBe(
      [
        '╭───────────────────────╮',
        '│ A title that is wider │',
        '├──────┬────────────────┤',
        '│ A    │ B              │',
        '├──────┼────────────────┤',
        '│ 日本 │ e\u0301              │',
        '│      │ second         │',
        '│ 🚀   │                │',
        '╰──────┴────────────────╯',
      ].join('\n'),
    )
  })

  test.each([1, 100, 1000])('aligns all of its rows: %d', (count) => {
    const rows = Array.from({length: count}, (_, i) => [`name ${i}`, i])
    const lines = String(
      renderTable('Many', ['Name', 'Number'], rows, {totals: ['', count]}),
    ).split('\n')
    expect(lines).toHaveLength(count + 8)
    expect(new Set(lines.map((line) => line.length)).size).toBe(1)
    expect(lines.slice(5, -3).map((line) => line.split(/[│ ]+/)[2])).toEqual(
      rows.map((_, i) => String(i)),
    )
  })
})

describe('a table with more than 1,000 rows', () => {
  const rows = Array.from({length: 1001}, (_, i) => [`name ${i}`, i, 'two\nlines'])

  test('has no frame', () => {
    const table = renderTable('Many', ['Name', 'Number', 'Text'], rows, {
      totals: ['Totals', 500_500],
    })
    const lines = String(table).split('\n')
    expect(lines).toHaveLength(1004)
    expect(lines[0]).toBe('Many')
    expect(lines[1]).toBe('Name       Number  Text')
    expect(lines[2]).toBe('name 0          0  two lines')
    expect(lines[1002]).toBe('name 1000    1000  two lines')
    expect(lines[1003]).toBe('Totals     500500')
  })

  test('is rendered in pages', () => {
    const pieces = renderTable('', ['Name', 'Number', 'Text'], rows).renderPieces({
      terminal: false,
      colors: false,
      columns: Infinity,
    })

    const pages = [...pieces].map((page) => page.split('\n').length - 1)
    expect(pages[0]).toBe(0)
    expect(Math.max(...pages)).toBe(250)
    expect(pages.reduce((sum, lines) => sum + lines)).toBe(1001)
  })
})

describe('on a narrow terminal', () => {
  const head = ['Name', 'Description', 'Count', 'Created']
  const rows = [
    ['ORDERS', 'what was ordered', '1,234', '2026-11-21 21:12:22'],
    ['RETURNS', 'e\u0301'.repeat(20), '5', ''],
  ]
  const table = renderTable('A title of several words', head, rows, {
    shorten: ['Description'],
    drop: ['Created', 'Description'],
  })
  const widest = (text: string) =>
    Math.max(...text.split('\n').map((line) => [...line.normalize()].length))

  test.each([
    [62, 62],
    [63, 63],
    [80, 64],
  ])('shortens cells at %d columns, by whole characters', (columns, width) => {
    const text = on(columns, table)
    expect(widest(text)).toBe(width)
    expect(text).toMatch(columns < 64 ? /│ (e\u0301)+… │/ : /│ (e\u0301){20} │/)
    expect(text).toContain('Created')
  })

  test('omits columns in their order, and uses the space for others', () => {
    expect(on(42, table)).not.toContain('Created')
    expect(on(42, table)).toContain('what was ordered')
    expect(on(33, table)).toContain('what was o…')
    expect(on(30, table)).not.toContain('Description')
    for (const columns of [42, 33, 30]) {
      expect(widest(on(columns, table))).toBeLessThanOrEqual(columns)
    }
  })

  test('wraps a wide title', () => {
    expect(on(20, table).split('\n').slice(1, 3)).toEqual([
      '│    A title of   │',
      '│  several words  │',
    ])
  })

  test('shows each value on its own lines if nothing else fits', () => {
    const records = renderTable('A title of several words', head, rows)
    expect(on(24, records)).toBe(
      [
        'A title of several words',
        '',
        '       Name: ORDERS',
        'Description: what was',
        '             ordered',
        '      Count: 1,234',
        '    Created: 2026-11-21',
        '             21:12:22',
        '',
        '       Name: RETURNS',
        `Description: ${'e\u0301'.repeat(11)}`,
        `             ${'e\u0301'.repeat(9)}`,
        '      Count: 5',
      ].join('\n'),
    )
    expect(on(16, records).split('\n').slice(4, 6)).toEqual(['Description:', 'what was ordered'])
  })
})

test.each([
  ['', '│ A │', '│ A │'],
  ['double', '║ A ║', '║ A ║'],
  ['blue', '│ A │', '\u001b[34m│\u001b[39m A \u001b[34m│\u001b[39m'],
  ['nonsense', '│ A │', '│ A │'],
])('the scheme %j changes the lines of every table', (scheme, bare, coloured) => {
  useColorScheme(() => scheme)
  const table = renderTable('T', ['A'], [['1']])
  expect(String(table).split('\n')[3]).toBe(bare)
  const lines = on(80, table, true).split('\n')
  expect(lines[3]).toBe(coloured)

  if (scheme === 'blue') {
    expect([lines[0], lines.at(-1)]).toEqual([
      '\u001b[34m╭───╮\u001b[39m',
      '\u001b[34m╰───╯\u001b[39m',
    ])
  }
})

test('shortens cells in linear time', () => {
  const rows = Array.from({length: 10}, () => ['e\u0301'.repeat(100_000), '日'.repeat(100_000)])
  expect(on(80, renderTable('T', ['A', 'B'], rows, {shorten: ['A', 'B']})).length).toBeLessThan(
    3000,
  )
})

test.each([{}, {totals: ['all', 7]}])(
  'with NATS_COMPAT=go, a long table in a pipe has the same frame: %j',
  (options) => {
    const create = (count: number) =>
      renderTable('Keys', ['Key', 'Size'], Array(count).fill(['a', 1]), options)
    expect(String(create(1001))).not.toContain('│')

    vi.stubEnv('NATS_COMPAT', 'go')
    const row = '│ a   │    1 │\n'
    expect(String(create(1001))).toBe(String(create(1)).replace(row, row.repeat(1001)))
    expect(on(80, create(1001))).not.toContain('│')
  },
)

test('with NATS_COMPAT=go, a wide title widens all rows of a long table', () => {
  vi.stubEnv('NATS_COMPAT', 'go')
  const table = renderTable(
    '1,001 subjects of a stream',
    ['Key', 'Size'],
    Array(1001).fill(['a', 1]),
  )
  const lines = String(table).split('\n')
  expect(new Set(lines.map(({length}) => length))).toEqual(new Set([30]))
})

describe('the key column', () => {
  const render = (...names: string[]) => {
    const rows = names.map((name) => [name, '2027-01-01 10:00:00'])
    return on(30, renderTable('', ['Name', 'Time'], rows, {key: 'Name', drop: ['Time']}))
  }
  const long = 'x'.repeat(30)

  test('stays whole if omitting other columns is enough', () => {
    expect(render('a', 'b')).toContain('2027')
    expect(render('twenty-characters-ab', 'b')).toMatch(/│ twenty-characters-ab │\n/)
  })

  test('is shortened only if its cells still differ', () => {
    expect(render(`a${long}`, `b${long}`)).toMatch(/│ ax+… │\n│ bx+… │/)
    expect(render(`${long}a`, `${long}b`)).toMatch(/xa\n.*xb\n/s)
  })
})
