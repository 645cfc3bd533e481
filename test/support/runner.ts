import {beforeEach, type RunnerTestSuite, type TestContext, TestRunner} from 'vitest'

/** The file and the groups that are running. It is empty while a file is loaded. */
const running: RunnerTestSuite[] = []

/** vitest cannot say to which group a running hook belongs. */
export default class Runner extends TestRunner {
  override async onBeforeRunSuite(suite: RunnerTestSuite): Promise<void> {
    // vitest does not report the end of a group that is skipped or failed to load.
    if (suite.mode === 'run' && suite.result?.state !== 'fail') running.push(suite)
    await super.onBeforeRunSuite(suite)
  }

  override async onAfterRunSuite(suite: RunnerTestSuite): Promise<void> {
    running.pop()
    await super.onAfterRunSuite(suite)
  }
}

/** Skips the running test, or all tests of the group or file that is being prepared. */
export function skipCurrent(reason: string): void {
  const skipTest = ({skip}: TestContext) => skip(reason)
  const test = TestRunner.getCurrentTest()
  const suite = running.at(-1)

  if (test) skipTest(test.context)
  else if (suite) TestRunner.getSuiteHooks(suite).beforeEach.unshift(skipTest)
  else beforeEach(skipTest)
}
