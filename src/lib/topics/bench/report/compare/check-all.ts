import {type Assertion, checkResult} from '../../result/assertions.ts'
import type {BenchmarkResult} from '../../result/result.ts'
import type {ResultGroup} from './compare.ts'

/** `sizing size=128B:` for the job `sizing size=128B: load`. */
const readStage = ({name = ''}: BenchmarkResult): string =>
  name.slice(0, name.lastIndexOf(': ') + 1)

/** Checks all assertions for all results. */
export function checkAll(groups: ResultGroup[], assertions: Assertion[]) {
  const all = groups.flatMap(({entries}) => entries)
  /** Whether a job is only the load beside the search of its stage. */
  const isLoad = (file: string, result: BenchmarkResult) =>
    !result.plan.findRate &&
    readStage(result) !== '' &&
    all.some(
      (other) =>
        other.file === file &&
        other.result.plan.findRate &&
        readStage(other.result) === readStage(result),
    )

  return groups.flatMap(({title, entries}) => {
    const findings = entries.flatMap(({label, file, result}) => {
      const where = groups.length > 1 ? `${title} of ${label}` : label
      const own = assertions.filter(({name}) => name !== 'highest_rate' || !isLoad(file, result))
      const checked = checkResult(own, result, entries[0].result)
      return checked.map((finding) => ({label, ...finding, text: `${where}: ${finding.text}`}))
    })
    const texts = assertions.map(({text}) => text)
    return findings.sort((a, b) => texts.indexOf(a.assertion) - texts.indexOf(b.assertion))
  })
}
