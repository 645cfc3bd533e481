import type {LintFinding} from './catalog.ts'

const isAboutClient = ({check}: LintFinding) => check === 'no-client' || check === 'unused'

/**
 * A consumer whose clients have stopped is also behind. That is one finding: the missing client, or
 * the backlog if it is critical because a limit will delete it.
 *
 * @param problems those of one stream
 */
export function mergeStoppedConsumers(problems: LintFinding[]): LintFinding[] {
  const stopped = new Set(problems.filter(isAboutClient).map(({consumer}) => consumer))
  const endangered = new Set(
    problems
      .filter(({check, severity}) => check === 'behind' && severity === 'critical')
      .map(({consumer}) => consumer),
  )

  return problems.flatMap((problem) => {
    const {check, consumer, evidence} = problem
    if (isAboutClient(problem)) return endangered.has(consumer) ? [] : [problem]
    if (check !== 'behind' || !stopped.has(consumer)) return [problem]
    return endangered.has(consumer)
      ? [{...problem, evidence: `has no active client, and ${evidence}`}]
      : []
  })
}
