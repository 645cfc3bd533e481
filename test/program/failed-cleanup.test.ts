import {execFileSync} from 'node:child_process'
import {dirname, join} from 'node:path'
import {expect, test} from 'vitest'

const {NATS_PROGRAM = '', RECORDS_MODULES} = process.env
const [program, ...args] = RECORDS_MODULES
  ? [join(dirname(NATS_PROGRAM), 'failed-cleanup')]
  : [process.execPath, join(import.meta.dirname, '../support/fixtures/failed-cleanup.ts')]

// `using` then throws a SuppressedError, whose message is empty in the executable.
test('if the work and then its cleanup fail, the first error is described', () => {
  expect(execFileSync(program!, args, {encoding: 'utf8'})).toBe('3 no such stream\n')
})
