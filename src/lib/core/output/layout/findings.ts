// This file prints the results of `server doctor`, `lint` and `auth check`. A check finds a
// `Problem` of an object. With the names of the check and the object, that is a `Finding`. A `Note`
// is a finding without a severity.
//
// The findings of one check and severity form a block. Its lines are first plain strings, in which
// `→ ` begins advice, and ` # ` a remark on a command. `renderLine` lays them out for the screen.

import {counted, formatNumber} from '../human.ts'
import {paragraph} from '../paragraph.ts'
import {join, styled, styles, type Text} from '../sanitize.ts'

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
  // A way is one possible fix: a sentence, with a command if there is one.
  /** If `command` does not solve the problem: the advice to choose from. */
  ways?: {
    /** What `command` does and costs. Without one: what a person has to do. */
    text: string
    command?: string
  }[]
}

/** Begins the evidence of a note about something that could not be judged. */
export const NOT_CHECKED = 'not checked'

/** Advice, or something that was not checked. Functions that ignore the severity also take this. */
export type Note = Omit<Finding, 'severity'>

/**
 * What is wrong with one object. `evidence` is written to follow the name of the object: `has no
 * leader: …`. A command adds the check and the object to make it a finding.
 */
export type Problem = Pick<Finding, 'severity' | 'evidence'>

/** A problem that names its object. Without a severity, it gets that of its check. */
export type ObjectProblem = Pick<Finding, 'object' | 'evidence' | 'command'> & Partial<Problem>

/** The problem that a check looks for, and its effect. */
export type CheckText = {
  title: string
  why?: string
  /** What to do where no command solves the problem. The text shows it instead of commands. */
  generalAdvice?: {text: string}
}

/** One problem that explains several `findings`. Its block shows `lines` in their place. */
export type Cause = {title: string; advice: string; findings: Finding[]; lines: string[]}

export const worstFirst = <F extends {severity: Severity}>(findings: F[]): F[] =>
  SEVERITIES.flatMap((wanted) => findings.filter(({severity}) => severity === wanted))

const MAX_FINDINGS_PER_BLOCK = 5
const MAX_UNCHECKED_SHOWN = 20

/** With the summary and the next prompt, a longer block does not fit a screen of 24 lines. */
const MAX_BLOCK_LINES = 20

/** The spaces before the further lines of a wrapped text. */
const WRAP_INDENT = 4

type Extras = {
  /** Advice, which the summary does not count. */
  notes?: Note[]
  /** Objects that could not be checked. */
  unchecked?: string[]
  /** Whether everything was checked. If not, the summary says so, and never "All is well". */
  isComplete?: boolean
  /** Shown first, in place of the findings that it explains. */
  cause?: Cause
}

type Block = {label: Text; title: string; lines: string[]}

/**
 * Formats findings in a block for each check and severity, followed by a summary.
 *
 * @param checks by their names, in the order of the blocks
 * @param scope the objects that were checked: `3 servers, 2 streams`
 */
export async function renderFindings(
  findings: Finding[],
  checks: {[name: string]: CheckText},
  scope: string,
  {notes = [], unchecked = [], isComplete = unchecked.length === 0, cause}: Extras = {},
) {
  const {red, green, bold} = await styles()
  const explained = new Set(cause?.findings)
  const selectUnexplained = (wanted: Severity) =>
    findings.filter((finding) => finding.severity === wanted && !explained.has(finding))
  const critical = selectUnexplained('critical')
  const warnings = selectUnexplained('warning')

  const blocks = [
    ...(cause ? [toCauseBlock(red('CRITICAL'), cause)] : []),
    ...toBlocks(red('CRITICAL'), critical, checks),
    ...toBlocks('WARNING', warnings, checks),
    ...toBlocks('NOTE', notes, checks),
  ]
  const sections: Text[] = blocks.map(({label, title, lines}) =>
    join(
      [paragraph(styled`${label} `, title, WRAP_INDENT, bold), ...lines.map(renderLine), ''],
      '\n',
    ),
  )
  if (unchecked.length > 0) sections.push(renderUnchecked(unchecked))

  const firstToFix = cause
    ? `${cause.title}: ${cause.advice}`
    : describeFirstFinding(critical.length > 0 ? critical : warnings, checks)
  const isLong = sections.length > 1 || String(sections[0]).split('\n').length > MAX_BLOCK_LINES
  if (firstToFix && isLong) sections.push(paragraph(styled`${bold('Fix first:')} `, firstToFix))

  const isWell =
    findings.length === 0 &&
    isComplete &&
    !notes.some(({evidence}) => evidence.startsWith(NOT_CHECKED))
  if (isWell) return join([...sections, styled`${green('All is well')}: ${scope}`], '\n')

  // A cause counts once, with all that follows from it.
  const criticalCount = formatNumber(critical.length + (cause ? 1 : 0))
  const summary = `${criticalCount} critical, ${counted(warnings.length, 'warning')} in ${scope}`
  return join([...sections, isComplete ? summary : `${summary}; the rest was not checked`], '\n')
}

const toCauseBlock = (label: Text, {title, lines, advice}: Cause): Block => ({
  label,
  title,
  lines: [...lines, `→ ${advice}`],
})

const toBlocks = (label: Text, items: Note[], checks: {[name: string]: CheckText}): Block[] =>
  Object.entries(checks).flatMap(([check, {title, why, generalAdvice}]) => {
    const ofCheck = items.filter((item) => item.check === check)
    if (ofCheck.length === 0) return []
    return [
      {
        label,
        title,
        lines: [...(why ? [why] : []), ...formatFindingLines(ofCheck, generalAdvice?.text)],
      },
    ]
  })

/** The top finding of the first block, which is to be fixed first: `checks` has causes first. */
function describeFirstFinding(findings: Finding[], checks: {[name: string]: CheckText}) {
  for (const check of Object.keys(checks)) {
    const first = findings.find((finding) => finding.check === check)
    if (first) return `${first.object}: ${first.evidence}`
  }
  return undefined
}

function renderUnchecked(unchecked: string[]): Text {
  const lines = unchecked.slice(0, MAX_UNCHECKED_SHOWN)
  const more = unchecked.length - lines.length
  if (more > 0) lines.push(`and ${formatNumber(more)} more`)
  return join(['NOT CHECKED', ...lines.map(renderLine), ''], '\n')
}

/** A remark gets its own line, because zsh takes a pasted comment for arguments. */
function renderLine(line: string): Text {
  const isCommand = line.startsWith('→ nats ')
  if (!isCommand) return paragraph('  ', line, WRAP_INDENT)
  const [command, ...remarks] = line.split(' # ')
  // A check can end its command with `# as a user of account X`. As a line, that needs a verb.
  const sentences = remarks.map((remark) => remark.replace(/^as a user .*/, 'Run this $&.'))
  return join(
    [`  ${command}`, ...sentences.map((text) => paragraph('    ', text, WRAP_INDENT))],
    '\n',
  )
}

const formatWays = ({ways = []}: Note): string[] =>
  ways.map(({text, command}) => (command ? `→ ${command} # ${text}` : `→ ${text}`))

/** Equal for findings with the same ways, even if their commands name different objects. */
const toKeyOfWays = ({ways = []}: Note) => ways.map(({text}) => text).join()

/**
 * The lines of one block: each finding, followed by its command and its ways. Consecutive findings
 * with the same command share one line for it. Of those with the same ways, only the first shows
 * them.
 *
 * @param generalAdvice the general advice of the check, which replaces all commands and ways
 */
function formatFindingLines(findings: Note[], generalAdvice?: string): string[] {
  const items = findings.slice(0, MAX_FINDINGS_PER_BLOCK).map((finding, i) => {
    const isFirstWithTheseWays =
      findings.findIndex((one) => toKeyOfWays(one) === toKeyOfWays(finding)) === i
    const {object, evidence, command} = finding
    return {
      text: `${object}: ${evidence}`,
      command,
      ways: isFirstWithTheseWays ? formatWays(finding) : [],
    }
  })
  const [firstOmitted] = findings.slice(MAX_FINDINGS_PER_BLOCK)

  // The omitted findings get one item. If the first of them has the same command as the last one
  // shown, that command is printed after this item.
  if (firstOmitted) {
    const lastCommand = items.at(-1)?.command
    items.push({
      text: `and ${formatNumber(findings.length - MAX_FINDINGS_PER_BLOCK)} more`,
      command: firstOmitted.command === lastCommand ? lastCommand : undefined,
      ways: [],
    })
  }

  if (generalAdvice) return [...items.map(({text}) => text), `→ ${generalAdvice}`]
  return items.flatMap(({text, command, ways}, i) => {
    const sharesCommandWithNext = ways.length === 0 && command === items[i + 1]?.command
    return command && !sharesCommandWithNext ? [text, `→ ${command}`, ...ways] : [text, ...ways]
  })
}
