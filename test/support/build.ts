import {execFileSync} from 'node:child_process'
import type {TestProject} from 'vitest/node'

function build(): void {
  execFileSync(process.execPath, ['scripts/build/build.mjs'], {stdio: 'inherit'})
}

/** Tests of commands start the built program, so it must be that of the present source. */
export default function setup(project: TestProject): void {
  // These runs test another program, the build for coverage, or only the source.
  if (process.env.NATS_PROGRAM || process.env.COVERAGE_RECORDS || process.versions.bun) return

  build()
  project.onTestsRerun(build)
}
