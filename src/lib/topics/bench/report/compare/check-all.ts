// The jobs of a plan have different figures, so an assertion is only checked for the jobs that have
// its figure. If no job of a file has it, the assertion fails instead of being ignored.

import {type Assertion, checkAssertionsOf, planHasFigure} from '../../result/assertions.ts'
import type {ResultGroup} from './compare.ts'
import type {FileResult} from './read.ts'

/** `sizing size=128B:` for the job `sizing size=128B: load`; empty for a result without a stage. */
const readStage = ({result: {name = ''}}: FileResult): string =>
  name.slice(0, name.lastIndexOf(': ') + 1)

/** Whether `job` may lack the figure of an assertion, because `other` has it. */
function isCoveredBy(other: FileResult, job: FileResult, assertion: Assertion): boolean {
  if (other.file !== job.file || !planHasFigure(assertion, other.result.plan)) return false
  if (assertion.name !== 'highest_rate') return true
  // A job with `find-rate` covers only the jobs of its own stage.
  return readStage(job) !== '' && readStage(job) === readStage(other)
}

/** Checks the assertions for all results. The findings of a group are ordered by assertion. */
export function checkAllResults(groups: ResultGroup[], assertions: Assertion[]) {
  const all = groups.flatMap(({entries}) => entries)
  const mustCheck = (assertion: Assertion, job: FileResult) =>
    planHasFigure(assertion, job.result.plan) ||
    !all.some((other) => isCoveredBy(other, job, assertion))

  return groups.flatMap(({title, entries}) => {
    const findings = entries.flatMap(({label, file, result}) => {
      const where = groups.length > 1 ? `${title} of ${label}` : label
      const applicable = assertions.filter((assertion) => mustCheck(assertion, {file, result}))
      const checked = checkAssertionsOf(applicable, result, entries[0].result)
      return checked.map((finding) => ({label, ...finding, text: `${where}: ${finding.text}`}))
    })
    const texts = assertions.map(({text}) => text)
    return findings.sort((a, b) => texts.indexOf(a.assertion) - texts.indexOf(b.assertion))
  })
}
