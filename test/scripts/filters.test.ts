import {execFileSync} from 'node:child_process'
import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {ROOT} from '#support/program/build.ts'

const files = readdirSync(join(ROOT, 'test'), {recursive: true}).map((name) => `test/${name}`)

// vitest ignores a filter that matches nothing, if another one matches.
test.each([
  '.ci/steps',
  '.ci/release',
  '.github/workflows/ci.yml',
  'scripts/emulate/arm64.sh',
  'scripts/emulate/windows.sh',
])('each test that %s names exists', (script) => {
  const words = readFileSync(join(ROOT, script), 'utf8').match(/(?<= )test\/[\w./{},-]+/g)!
  const expanded = execFileSync('bash', ['-c', `echo ${words.join(' ')}`], {encoding: 'utf8'})
  const filters = expanded.trim().split(' ')
  expect(filters.filter((filter) => !files.some((file) => file.startsWith(filter)))).toEqual([])
})
