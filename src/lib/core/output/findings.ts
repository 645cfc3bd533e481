import {counted, number} from './human.ts'
import {paragraph} from './paragraph.ts'
import {join, styled, styles, type Text} from './sanitize.ts'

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
export type Violation = Pick<Finding, 'object' | 'evidence' | 'command'> & Partial<Problem>

/** The problem that a check looks for, and its effect. */
export type CheckText = {
  title: string
  why?: string
  /** What to do where no command solves the problem. The text shows it instead of commands. */
  action?: string
}

/** A problem with the findings that follow from it, which are shown below it. */
export type Cause = {title: string; action: string; findings: Finding[]; lines: string[]}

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
 * @param more.notes advice, which the summary does not count
 * @param more.unchecked objects that could not be checked
 */
export async function renderFindings(
  findings: Finding[],
  checks: {[name: string]: CheckText},
  scope: string,
  {notes = [], unchecked = [], cause}: {notes?: Note[]; unchecked?: string[]; cause?: Cause} = {},
) {
  const {red, green, bold} = await styles()
  const select = (wanted: Severity) => findings.filter(({severity}) => severity === wanted)
  const groups = [
    {label: red('CRITICAL'), items: select('critical')},
    {label: 'WARNING', items: select('warning')},
    {label: 'NOTE', items: notes},
  ]

  const explained = new Set<Note>(cause?.findings)
  const renderBlock = (label: Text, title: string, lines: string[]) =>
    join([paragraph(styled`${label} `, title, 4, bold), ...lines.map(renderLine), ''], '\n')

  const blocks = groups.flatMap(({label, items}) =>
    Object.entries(checks).flatMap(([check, {title, why, action}]) => {
      const same = items.filter((item) => item.check === check && !explained.has(item))
      if (same.length === 0) return []
      return [renderBlock(label, title, [...(why ? [why] : []), ...formatLines(same, action)])]
    }),
  )
  if (cause) {
    blocks.unshift(renderBlock(red('CRITICAL'), cause.title, [...cause.lines, `→ ${cause.action}`]))
  }

  const sum = `${number(select('critical').length)} critical, ${counted(select('warning').length, 'warning')}`
  if (unchecked.length > 0) {
    const more = unchecked.length - MAX_UNCHECKED_SHOWN
    const lines = [
      ...unchecked.slice(0, MAX_UNCHECKED_SHOWN),
      ...(more > 0 ? [`and ${number(more)} more`] : []),
    ]
    const block = join(['NOT CHECKED', ...lines.map(renderLine), ''], '\n')
    return join([...blocks, block, `${sum} in ${scope}; the rest was not checked`], '\n')
  }

  const isWell =
    findings.length === 0 && !notes.some(({evidence}) => evidence.startsWith(NOT_CHECKED))
  const summary = isWell ? styled`${green('All is well')}: ${scope}` : `${sum} in ${scope}`
  return join([...blocks, summary], '\n')
}

/** A command stays in one line, so that it can be copied. */
const renderLine = (line: string): Text =>
  line.startsWith('→ nats ') ? `  ${line}` : paragraph('  ', line, 4)

/** Consecutive findings with the same command share one line for it. */
function formatLines(findings: Note[], action?: string): string[] {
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

  if (action) return [...items.map(({text}) => text), `→ ${action}`]
  return items.flatMap(({text, command}, i) =>
    command && command !== items[i + 1]?.command ? [text, `→ ${command}`] : [text],
  )
}
