import {expect, test} from 'vitest'
import {replaceAliases} from '../../../../src/lib/core/flags/aliases.ts'

const flags = {
  all: {type: 'boolean', char: 'a'},
  force: {type: 'boolean', char: 'f', onlySkipsQuestion: true},
  server: {type: 'option', char: 's'},
  since: {type: 'option'},
  count: {type: 'boolean'},
  limit: {type: 'option'},
} as const

test.each([
  ['A -y --from 2h', 'A --force --since 2h'],
  ['--from=2h --yes', '--since=2h --force'],
  ['-ay', '-a --force'],
  ['-yas -y', '--force -a -s -y'],
])('%s is %s', (line, replaced) =>
  expect(replaceAliases(line.split(' '), flags).join(' ')).toBe(replaced),
)

test.each([
  '--server -y7x',
  '--server --yes',
  '--server=-y',
  '-sy',
  '-- -y --from',
  '--count',
  '--yes=false',
  '--from-x',
])('%s stays as it is', (line) =>
  expect(replaceAliases(line.split(' '), flags).join(' ')).toBe(line),
)
