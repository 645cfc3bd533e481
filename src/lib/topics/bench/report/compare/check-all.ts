import {type Assertion, appliesTo, checkResult} from '../../result/assertions.ts'
import type {ResultGroup} from './compare.ts'
import type {Read} from './read.ts'

/** `sizing size=128B:` for the job `sizing size=128B: load`. */
const readStage = ({result: {name = ''}}: Read): string => name.slice(0, name.lastIndexOf(': ') + 1)

/** Whether a job may lack a figure because another one has it. A search speaks only for its stage. */
const isCoveredBy = (other: Read, job: Read, assertion: Assertion): boolean =>
  other.file === job.file &&
  appliesTo(assertion, other.result.plan) &&
  (assertion.name !== 'highest_rate' ||
    (readStage(job) !== '' && readStage(job) === readStage(other)))

/** Checks all assertions for all results. Of the jobs of a plan, only those with the figure count. */
export function checkAll(groups: ResultGroup[], assertions: Assertion[]) {
  const all = groups.flatMap(({entries}) => entries)
  const concerns = (assertion: Assertion, job: Read) =>
    appliesTo(assertion, job.result.plan) ||
    !all.some((other) => isCoveredBy(other, job, assertion))

  return groups.flatMap(({title, entries}) => {
    const findings = entries.flatMap(({label, file, result}) => {
      const where = groups.length > 1 ? `${title} of ${label}` : label
      const own = assertions.filter((assertion) => concerns(assertion, {file, result}))
      const checked = checkResult(own, result, entries[0].result)
      return checked.map((finding) => ({label, ...finding, text: `${where}: ${finding.text}`}))
    })
    const texts = assertions.map(({text}) => text)
    return findings.sort((a, b) => texts.indexOf(a.assertion) - texts.indexOf(b.assertion))
  })
}
