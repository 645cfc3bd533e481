import {CliError} from '#core/base/errors.ts'
import {isObject} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import {counted, localTime} from '#core/output/human.ts'
import {renderRecord} from '#core/output/layout/record.ts'
import {join, styled, styles, type Text} from '#core/output/sanitize.ts'
import {describeProblem, METADATA_MODEL, type Metadata} from '#core/system-api/archive-format.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {type AuditCheck, type AuditSetting, CHECKS, SUITES} from './checks.ts'
import type {AuditFacts} from './facts.ts'

/** The outcomes in the order of the Go client, which writes their index. */
const OUTCOMES = ['PASS', 'WARN', 'FAIL', 'SKIP'] as const
type Outcome = (typeof OUTCOMES)[number]

export type CheckInfo = {
  code: string
  suite: string
  name: string
  description: string
  configuration: {[key: string]: AuditSetting & {key: string; check: string}}
}

export const describeCheck = ({
  suite,
  code,
  name,
  description,
  configuration = {},
}: (typeof CHECKS)[number]): CheckInfo => ({
  code,
  suite,
  name,
  description,
  configuration: Object.fromEntries(
    Object.entries(configuration).map(([key, setting]) => [
      key,
      {key, check: code, unit: '', ...setting},
    ]),
  ),
})

type Result = {
  check: CheckInfo
  outcome: number
  outcome_string: string
  /**
   * The first problems, and the number of others; or the reason why an archive could not be
   * checked.
   */
  examples: {examples?: string[]; more?: number}
}

const TYPE = 'io.nats.audit.v1.analysis'

/** The JSON result of `audit analyze`, which --save writes and --load reads. */
export type Analysis = {
  type: string
  /** RFC 3339 */
  time: string
  metadata: Metadata
  skipped_checks: string[]
  skipped_suites: string[]
  checks: Result[]
  /** The number of checks with each outcome. */
  outcomes: Record<Outcome, number>
}

/** @param skip codes of checks, and names of suites */
export function analyze(
  facts: AuditFacts,
  metadata: Metadata,
  skip: string[],
  maxExamples: number,
): Analysis {
  const checks = CHECKS.map((check): Result => {
    const isSkipped = skip.includes(check.code) || skip.includes(check.suite)
    const [outcome, examples]: Checked = isSkipped ? ['SKIP', []] : run(check, facts)
    const index = OUTCOMES.indexOf(outcome)
    return {
      check: describeCheck(check),
      outcome: index,
      outcome_string: outcome,
      examples: limitExamples({examples}, maxExamples),
    }
  })
  return {
    type: TYPE,
    time: new Date().toISOString(),
    metadata,
    skipped_checks: skip.filter((name) => !(name in SUITES)),
    skipped_suites: skip.filter((name) => name in SUITES),
    checks,
    outcomes: countOutcomes(checks),
  }
}

type Checked = [outcome: Outcome, examples: string[]]

function run(
  {configuration = {}, reads = 'variables of servers', ...check}: AuditCheck,
  facts: AuditFacts,
): Checked {
  if (!facts.parts.has(reads)) return ['SKIP', [`the archive has no ${reads}`]]

  const values = Object.entries(configuration).map(([name, {default: value, unit}]) => [
    name,
    unit === '%' ? value / 100 : value,
  ])
  const problems = check.find(facts, Object.fromEntries(values))
  if (problems.length === 0) return ['PASS', []]

  const worst = problems.some(({severity}) => severity === 'critical') ? 'FAIL' : 'WARN'
  return [
    check.outcome ?? worst,
    problems.map(({object, evidence}) => (evidence ? `${object}: ${evidence}` : object)),
  ]
}

function limitExamples(
  {examples = [], more = 0}: Result['examples'],
  max: number,
): Result['examples'] {
  const rest = more + Math.max(0, examples.length - max)
  const first = examples.slice(0, max)
  return {...(first.length > 0 ? {examples: first} : {}), ...(rest > 0 ? {more: rest} : {})}
}

function countOutcomes(checks: Result[]): Analysis['outcomes'] {
  const countChecks = (outcome: Outcome) =>
    checks.filter(({outcome_string: own}) => own === outcome).length
  return {
    FAIL: countChecks('FAIL'),
    PASS: countChecks('PASS'),
    SKIP: countChecks('SKIP'),
    WARN: countChecks('WARN'),
  }
}

// These models give `fitToModel` the shape of a saved report.
const CHECK_MODEL: CheckInfo = {code: '', suite: '', name: '', description: '', configuration: {}}
const RESULT_MODEL = {
  check: CHECK_MODEL,
  outcome: 0,
  outcome_string: '',
  examples: {examples: [''], more: 0},
}
const ANALYSIS_MODEL = {
  type: '',
  time: '',
  metadata: METADATA_MODEL,
  skipped_checks: [''],
  skipped_suites: [''],
  checks: [RESULT_MODEL],
}

/**
 * Reads a report that this program or the Go client saved.
 *
 * @throws CliError for other files
 */
export function parseAnalysis(text: string, file: string, maxExamples: number): Analysis {
  const saved = parseJsonDocument(quote(file), text)
  if (!isObject(saved) || saved.type !== TYPE) {
    throw new CliError(`${quote(file)} is not a saved audit report`)
  }

  const analysis = fitToModel(saved, ANALYSIS_MODEL)
  const checks = analysis.checks.map((result) => ({
    ...result,
    examples: limitExamples(result.examples, maxExamples),
  }))
  return {...analysis, checks, outcomes: countOutcomes(checks)}
}

const SUMMARY_ORDER = ['FAIL', 'WARN', 'PASS', 'SKIP'] as const

function formatExamples({examples, more}: Result['examples']): string[] {
  return [...(examples ?? []), ...(more ? [`and ${counted(more, 'other')}`] : [])]
}

export async function renderAnalysis(name: string, analysis: Analysis): Promise<Text> {
  const {red, green} = await styles()
  const {metadata, checks} = analysis
  const paint = (outcome: string) => {
    if (outcome === 'PASS') return green(outcome)
    return outcome === 'FAIL' ? red(outcome) : outcome
  }

  const results = checks.flatMap(({check, outcome_string: outcome, examples}) => {
    const found = formatExamples(examples).map((line) => ` - ${line}`)
    return [
      styled`[${paint(outcome)}] [${check.code}] ${check.description}`,
      ...found,
      ...(found.length > 0 ? [''] : []),
    ]
  })

  const summary = renderRecord('Report Summary', [
    {
      title: 'Archive Information',
      rows: [
        ['Connection Server', metadata.connect_url],
        ['Server Version', metadata.connected_server_version],
        ['Creator', metadata.version],
        ['User', metadata.user_name],
        ['Missing', metadata.complete ? undefined : metadata.problems.map(describeProblem)],
      ],
    },
    {
      title: 'Summary of Checks',
      rows: SUMMARY_ORDER.map((outcome) => [outcome, analysis.outcomes[outcome]]),
    },
  ])

  const head = `NATS Audit Report "${name}" captured at ${localTime(metadata.capture_timestamp)}\n`
  return join([head, ...results, ...(results.at(-1) === '' ? [] : ['']), summary], '\n')
}

/** Escapes Markdown and HTML, and puts the text on one line. */
const escapeMarkup = (text: string) =>
  text.replace(/[\\`*_{}[\]<>|#]/g, '\\$&').replaceAll('\n', ' ')

export function renderMarkdown(analysis: Analysis): string {
  const {metadata, time, checks} = analysis
  const {connect_url: url, user_name: user, capture_timestamp: captured} = metadata
  const suites = [...new Set(checks.map(({check}) => check.suite))]
  const problems = metadata.problems.map((problem) => `- ${escapeMarkup(describeProblem(problem))}`)

  return [
    `# NATS Audit Report produced ${localTime(time)}`,
    '',
    '## Connection Details',
    '',
    `Report generated using archive from **${escapeMarkup(url)}** by **${escapeMarkup(user)}** created **${localTime(captured)}**`,
    ...(metadata.complete ? [] : ['', 'The archive is incomplete:', '', ...problems]),
    '',
    '## Report Summary',
    '',
    '|Status|Count|',
    '|------|-----|',
    ...SUMMARY_ORDER.map((outcome) => `|${outcome}|${analysis.outcomes[outcome]}|`),
    '',
    '## Results',
    ...suites.flatMap((suite) => [
      `### Check Suite: ${escapeMarkup(suite)}`,
      ...checks.filter(({check}) => check.suite === suite).flatMap(resultInMarkdown),
    ]),
  ].join('\n')
}

function resultInMarkdown({check, outcome_string: outcome, examples}: Result): string[] {
  const rows = formatExamples(examples).map((line, i) => `|${i + 1}|${escapeMarkup(line)}|`)
  const table = rows.length > 0 ? ['|#|Example|', '|-|-------|', ...rows, ''] : []
  return [`#### ${escapeMarkup(check.name)}`, '', `Outcome: **${outcome}**`, '', ...table]
}
