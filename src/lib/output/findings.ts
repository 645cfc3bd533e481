import {counted, number} from './human.ts'
import {join, styled, styles} from './sanitize.ts'

// Results of `server doctor`, `audit analyze`, `lint` and `auth check`.

export const SEVERITIES = ['critical', 'warning'] as const
export type Severity = (typeof SEVERITIES)[number]

export type Finding = {
  /** Name of the check. */
  check: string
  severity: Severity
  /** Name of the server, stream, user or other object that has the problem. */
  object: string
  /** The figures or settings that show the problem. */
  evidence: string
  /** A command line that shows more, or solves the problem. */
  command?: string
}

/** Begins the evidence of a note about something that could not be judged. */
export const NOT_CHECKED = 'not checked'

/** Advice that is no problem. */
export type Note = Omit<Finding, 'severity'>

/**
 * What is wrong with one object. `evidence` continues its name: `has no leader: …`. A command adds
 * the check and the object to make it a finding.
 */
export type Problem = Pick<Finding, 'severity' | 'evidence'>

/** What a rule returns for each object. It has a severity if that differs from the rule's. */
export type Violation = Pick<Finding, 'object' | 'evidence'> & Partial<Problem>

/** The problem that a check looks for, and its effect. */
export type CheckText = {title: string; why?: string}

export const worstFirst = <F extends {severity: Severity}>(findings: F[]): F[] =>
  SEVERITIES.flatMap((wanted) => findings.filter(({severity}) => severity === wanted))

/** Findings to show for each check and severity. */
const MAX_SHOWN = 5
const MAX_UNCHECKED_SHOWN = 20

/**
 * Formats findings in a block for each check and severity, followed by a summary.
 *
 * @param checks by their names, in the order of the blocks
 * @param scope the objects that were checked: `3 servers, 2 streams`
 * @param notes advice, which the summary does not count
 * @param unchecked objects that could not be checked
 */
export async function renderFindings(
  findings: Finding[],
  checks: {[name: string]: CheckText},
  scope: string,
  notes: Note[] = [],
  unchecked: string[] = [],
) {
  const {red, green, bold} = await styles()
  const select = (wanted: Severity) => findings.filter(({severity}) => severity === wanted)
  const groups = [
    {label: red('CRITICAL'), items: select('critical')},
    {label: 'WARNING', items: select('warning')},
    {label: 'NOTE', items: notes},
  ]

  const blocks = groups.flatMap(({label, items}) =>
    Object.entries(checks).flatMap(([check, {title, why}]) => {
      const same = items.filter((item) => item.check === check)
      if (same.length === 0) return []
      const lines = [...(why ? [why] : []), ...formatLines(same)].map((line) => `  ${line}\n`)
      return [styled`${label} ${bold(title)}\n${lines.join('')}`]
    }),
  )

  const sum = `${number(select('critical').length)} critical, ${counted(select('warning').length, 'warning')}`
  if (unchecked.length > 0) {
    const more = unchecked.length - MAX_UNCHECKED_SHOWN
    const lines = [
      ...unchecked.slice(0, MAX_UNCHECKED_SHOWN),
      ...(more > 0 ? [`and ${number(more)} more`] : []),
    ]
    const block = styled`NOT CHECKED\n${lines.map((line) => `  ${line}\n`).join('')}`
    return join([...blocks, block, `${sum} in ${scope}; the rest was not checked`], '\n')
  }

  const isWell =
    findings.length === 0 && !notes.some(({evidence}) => evidence.startsWith(NOT_CHECKED))
  const summary = isWell ? styled`${green('All is well')}: ${scope}` : `${sum} in ${scope}`
  return join([...blocks, summary], '\n')
}

/** Consecutive findings with the same command share one line for it. */
function formatLines(findings: Note[]): string[] {
  const items = findings
    .slice(0, MAX_SHOWN)
    .map(({object, evidence, command}) => ({text: `${object}: ${evidence}`, command}))
  const [next] = findings.slice(MAX_SHOWN)

  if (next) {
    const last = items.at(-1)?.command
    items.push({
      text: `and ${number(findings.length - MAX_SHOWN)} more`,
      command: next.command === last ? last : undefined,
    })
  }

  return items.flatMap(({text, command}, i) =>
    command && command !== items[i + 1]?.command ? [text, `→ ${command}`] : [text],
  )
}
