import {expect, test} from 'vitest'
import {renderCsv} from '#core/output/layout/csv.ts'

test('quotes cells if necessary', () => {
  const rows = [
    ['a, "b"\nc', 18446744073709551615n, true],
    ['', undefined, 0.5],
  ]
  expect(renderCsv(['name', 'seq', 'ok'], rows)).toBe(
    'name,seq,ok\n"a, ""b""\nc",18446744073709551615,true\n,,0.5\n',
  )
})

test('escapes formulas, but not numbers', () => {
  const texts = ['=1+1', '+A1', '-2+3', '@SUM(A1)', '\tx', '\r=1', "a'=b"]
  const numbers = ['-5', '+1.5%', '-1,234.5', '-', -5, -5n]
  expect(renderCsv(['=head'], [texts, numbers])).toBe(
    `'=head\n'=1+1,'+A1,'-2+3,'@SUM(A1),'\tx,"'\r'=1",a'=b\n-5,+1.5%,"-1,234.5",-,-5,-5\n`,
  )
})

test.each([
  ['a;=1', ',', "a;'=1"],
  ['a\t@b', ',', "a\t'@b"],
  ['a;"+1"', ',', `"a;""'+1"""`],
  ['a,=1', ';', "a,'=1"],
  ['a,=1', ',', '"a,=1"'],
  ['a;b=1', ',', 'a;b=1'],
])('%j with the delimiter %s stays text at other delimiters, too', (text, delimiter, cell) => {
  expect(renderCsv([text], [], delimiter)).toBe(`${cell}\n`)
})
