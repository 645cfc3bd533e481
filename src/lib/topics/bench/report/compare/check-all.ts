import {type Assertion, appliesTo, checkResult} from '../../result/assertions.ts'
import type {ResultGroup} from './compare.ts'
import type {Read} from './read.ts'

/** Checks all assertions for all results. Of the jobs of a plan, only those with the figure count. */
export function checkAll(groups: ResultGroup[], assertions: Assertion[]) {
  const all = groups.flatMap(({entries}) => entries)
  const concerns = (assertion: Assertion, {file, result}: Read) =>
    appliesTo(assertion, result.plan) ||
    !all.some((job) => job.file === file && appliesTo(assertion, job.result.plan))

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
