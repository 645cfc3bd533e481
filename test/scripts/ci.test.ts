import {join} from 'node:path'
import {expect, test} from 'vitest'
import {ROOT} from '#support/program/build.ts'
import {startProgram} from '#support/run/cli.ts'

function runSteps(steps: string, testResults: object[]) {
  const script = `. "$0"; write() { echo "$RESULTS" >"$report"; }; ${steps}; summarize`
  const env = {RESULTS: JSON.stringify({testResults})}
  return startProgram('bash', ['-c', script, join(ROOT, '.ci', 'steps')], {env}).done
}

const toFile = (status: string, tests: string[]) => ({
  name: '/clone/test/a.test.ts',
  status,
  assertionResults: tests.map((status, i) => ({status, fullName: `test ${i}`})),
})

test('CI ends with its totals', async () => {
  const files = [toFile('passed', ['passed', 'skipped'])]
  const {stdout, code} = await runSteps('step lint true; step quick write', files)
  expect(stdout).toMatch(/\n1 passed, 0 failed, 1 skipped\n$/)
  expect(code).toBe(0)
})

test('CI goes on after a failed step, and lists all failures at the end', async () => {
  const files = [toFile('failed', ['passed', 'failed']), toFile('failed', [])]
  const steps = 'lint() { false; true; }; step lint lint; step quick write'
  const {stdout, code} = await runSteps(steps, files)
  expect(stdout.trimEnd().split('\n').slice(-4)).toEqual([
    'FAILED lint: exit code 1',
    'FAILED quick: test/a.test.ts > test 1',
    'FAILED quick: test/a.test.ts',
    '1 passed, 3 failed, 0 skipped',
  ])
  expect(code).toBe(1)
})
