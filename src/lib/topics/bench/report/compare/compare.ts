// This file compares saved results. `groupResults` decides which belong together, and each result
// of a group is compared with the first one, figure by figure. A figure is a measured value, such
// as the rate, P99 or a count of faults. A result of --find-rate (a search) has a highest rate, but
// only one run, so it has its own rules. A parameter `files` has a list of results for each file.

import {maxOfList, minOfList} from '#core/base/integers.ts'
import {bytes, formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {join, styled, type Text} from '#core/output/sanitize.ts'
import {describeSettings} from '../../plan/plan.ts'
import {
  FIGURES,
  type FigureName,
  type FigureSummary,
  formatAmount,
  getFigure,
  isFaultCount,
  isUnmeasuredLoss,
  NOT_MEASURED,
  summarizeFigure,
} from '../../result/figures.ts'
import type {BenchmarkResult} from '../../result/result.ts'
import type {LabelledResult} from '../../result/selection.ts'
import {getRateFigure, isSwept, listSweeps, renderSweep} from '../sweep.ts'
import {listLeaderWarnings} from './leader.ts'
import {listOutdated} from './outdated.ts'
import type {FileResult} from './read.ts'

type LabelledEntry = FileResult & {label: string}
/** Results that are compared with the first one. */
export type ResultGroup = {title: string; entries: [LabelledEntry, ...LabelledEntry[]]}

/**
 * Groups the results of each file. Files with one result each are compared with the first file.
 * Files with several results, from plans, are compared by name. The results of a single file are
 * compared with the first one of their kind.
 */
export function groupResults(files: FileResult[][]): ResultGroup[] {
  const isOneFile = files.length === 1
  if (!isOneFile && files.every((results) => results.length === 1)) {
    const all = files.flat()
    const title = [...new Set(all.map(({result}) => result.plan.kind))].join(', ')
    return toGroupOrNone(title, addLabels(all, {by: 'file'}))
  }

  const groups = new Map<string, FileResult[]>()
  for (const results of files) {
    const unique = createUniqueNamer()
    for (const fileResult of results) {
      const {name, plan} = fileResult.result
      const key = isOneFile ? plan.kind : unique(name ?? plan.kind)
      groups.getOrInsert(key, []).push(fileResult)
    }
  }

  return [...groups].flatMap(([title, members]) =>
    toGroupOrNone(title, addLabels(members, {by: isOneFile ? 'name' : 'file'})),
  )
}

const toGroupOrNone = (title: string, [first, ...others]: LabelledEntry[]): ResultGroup[] =>
  first ? [{title, entries: [first, ...others]}] : []

/** Returns a function that numbers repeated names: `pub`, `pub (2)`. */
function createUniqueNamer(): (name: string) => string {
  const seen = new Map<string, number>()
  return (name) => {
    const count = (seen.get(name) ?? 0) + 1
    seen.set(name, count)
    return count > 1 ? `${name} (${count})` : name
  }
}

/** Gives each result a label of its own. One that has no name is always labelled by its file. */
function addLabels(members: FileResult[], {by}: {by: 'file' | 'name'}): LabelledEntry[] {
  const unique = createUniqueNamer()
  return members.map((member) => {
    const name = by === 'name' ? member.result.name : undefined
    return {...member, label: unique(name || member.file)}
  })
}

/** Lists the results of all groups for a report, each with the first of its group as its base. */
export const labelForReport = (groups: ResultGroup[], isOneFile: boolean): LabelledResult[] =>
  groups.flatMap(({title, entries}) =>
    entries.map(({label, file, result}) => ({
      file: isOneFile ? undefined : file,
      label: groups.length > 1 && !isOneFile ? `${title}, ${label}` : label,
      result,
      base: entries[0].result,
    })),
  )

/** Settings whose differences are not reported. */
const IGNORED_SETTINGS = new Set([
  'subject',
  'stream',
  'consumer',
  'bucket',
  'repeat',
  'purge',
  'kind',
])

/**
 * Reasons to doubt a comparison: different plans, servers or machines, and the warnings of each
 * result.
 */
export function listComparisonWarnings({entries}: ResultGroup, isOneFile: boolean): string[] {
  const [first, ...others] = entries
  const outdated = entries.flatMap(({file, result}) =>
    listOutdated(result).map((warning) => `${file}: ${warning}`),
  )
  const ofEachResult = entries.flatMap(({label, result}) =>
    [
      ...(result.incomplete ? ['the benchmark is incomplete'] : []),
      ...(result.agents ?? []).flatMap(({host, lost}) =>
        lost ? [`the agent ${host} was lost`] : [],
      ),
      ...result.warnings,
    ].map((warning) => {
      const row = !isOneFile && isSwept(result) ? `, ${result.name}` : ''
      return `${label}${row}: ${warning}`
    }),
  )

  const mismatches = others.flatMap(({label, result}) => {
    const kind = result.plan.kind
    const baseKind = first.result.plan.kind
    const settings = listChangedSettings(first.result, result)
    const planDifferences = kind === baseKind ? settings : [`${kind} instead of ${baseKind}`]
    const environmentDifferences = listDifferences(
      collectEnvironment(first.result),
      collectEnvironment(result),
    )

    // Jobs of one plan differ intentionally, and a single setting is what the user compares.
    const isComparable = isOneFile || (kind === baseKind && settings.length <= 1)
    return [
      ...(isComparable
        ? []
        : [`${label} is not comparable with ${first.label}: ${planDifferences.join(', ')}`]),
      ...(environmentDifferences.length > 0
        ? [
            `${label} ran in a different environment than ${first.label}: ${environmentDifferences.join(', ')}`,
          ]
        : []),
    ]
  })
  return [...mismatches, ...listLeaderWarnings(entries), ...outdated, ...ofEachResult]
}

/** Names the jobs of plans that are not in all files, so that nothing compares or checks them. */
export function listUnmatched(groups: ResultGroup[], files: FileResult[][]): string[] {
  return groups.flatMap(({title, entries}) => {
    const isIn = (ofFile: FileResult[]) =>
      ofFile.some((fileResult) => entries.some(({result}) => result === fileResult.result))
    const filesWithoutIt = files.filter((ofFile) => !isIn(ofFile)).map((ofFile) => ofFile[0]!.file)
    return filesWithoutIt.length > 0 ? [`${title} is missing in ${filesWithoutIt.join(', ')}`] : []
  })
}

const listChangedSettings = (first: BenchmarkResult, other: BenchmarkResult): string[] =>
  listDifferences(collectSettings(first), collectSettings(other))

/** Describes the setting in which two results of a kind differ, if it is the only one. */
function findComparedSetting(first: BenchmarkResult, other: BenchmarkResult): string | undefined {
  const settings = listChangedSettings(first, other)
  return first.plan.kind === other.plan.kind && settings.length === 1 ? settings[0] : undefined
}

type Facts = Record<string, unknown>

const listDifferences = (before: Facts, after: Facts): string[] =>
  [...new Set([...Object.keys(before), ...Object.keys(after)])]
    .filter((name) => (before[name] ?? 'none') !== (after[name] ?? 'none'))
    .map((name) => `${name} ${formatFact(after[name])} instead of ${formatFact(before[name])}`)

const formatFact = (value: unknown) =>
  typeof value === 'number' ? formatNumber(value) : String(value ?? 'none')

const STREAM_FIELDS = [
  'storage',
  'num_replicas',
  'retention',
  'discard',
  'compression',
  'max_msgs_per_subject',
  'max_bytes',
  'persist_mode',
]

/** Settings of a plan that the configuration of the stream has too, with their actual values. */
const STREAM_SETTINGS = new Set(['storage', 'replicas', 'history', 'max-bytes'])

function collectSettings({plan, stream}: BenchmarkResult): Facts {
  const facts = Object.entries(describeSettings(plan))
    .filter(([name]) => !IGNORED_SETTINGS.has(name))
    .filter(([name]) => !(stream && STREAM_SETTINGS.has(name)))
  const streamSettings = stream
    ? STREAM_FIELDS.map((name) => [`stream's ${name}`, (stream as Facts)[name]])
    : []
  return Object.fromEntries([...facts, ...streamSettings])
}

function collectEnvironment({server, environment, agents}: BenchmarkResult): Facts {
  const {nats, node, platform, arch, cpu, cpus, memory} = environment
  return {
    'server version': server.version,
    cluster: server.cluster,
    TLS: server.tls,
    nats,
    'Node.js': node,
    system: `${platform} ${arch}`,
    CPU: `${cpus} x ${cpu}`,
    memory: bytes(memory),
    agents: agents?.length ?? 0,
  }
}

/** With fewer runs, a difference can be chance. */
const MIN_RUNS = 3

/**
 * `same`: the runs of both results overlap, or the figures are equal. `unknown`: there are too few
 * runs. `different`: more is neither better nor worse.
 */
type Verdict = 'better' | 'worse' | 'same' | 'different' | 'unknown'

/** A figure, compared with that of the first result. */
type Difference = {first: number; value: number; ratio?: number; verdict: Verdict}

/** Two searches have found the same rate if the higher one is within this factor. */
const MAX_SAME_RATE_RATIO = 1.1

const COMPARED_FIGURES = [
  'highest_rate',
  'rate',
  'p50',
  'p99',
  'p999',
  'lost',
  'errors',
  'backlog',
] as const satisfies FigureName[]
/** Counts of faults that the table only shows if one of the results has such faults. */
const RARE_FAULTS: FigureName[] = ['not_sent', 'unanswered']

/** Returns undefined if one of the results does not have the figure. */
export function computeDifference(
  first: BenchmarkResult,
  other: BenchmarkResult,
  name: FigureName,
): Difference | undefined {
  const before = summarizeFigure(first, name)
  const after = summarizeFigure(other, name)
  if (!before || !after) return undefined

  const lower = before.value < after.value ? first : other
  // If the lower search stopped before it had found its limit, its true rate can be any higher one.
  const isUndecided =
    name === 'highest_rate' && before.value !== after.value && isOnlyLowerBound(lower)
  return {
    first: before.value,
    value: after.value,
    ratio: before.value > 0 ? after.value / before.value : undefined,
    verdict: isUndecided ? 'unknown' : decideVerdict(name, before, after),
  }
}

/** Whether a search has ended at its --rate or early, so that a higher rate might have passed. */
const isOnlyLowerBound = ({limit, incomplete}: BenchmarkResult): boolean =>
  limit?.by === 'ceiling' || incomplete === true

/**
 * Any difference in faults counts. Other figures vary between runs, so the runs of both results
 * must not overlap.
 */
function decideVerdict(name: FigureName, before: FigureSummary, after: FigureSummary): Verdict {
  const {higherIs} = getFigure(name)
  const runsBefore = before.runs
  const runsAfter = after.runs

  if (name === 'highest_rate') {
    const values = [before.value, after.value]
    if (maxOfList(values) <= MAX_SAME_RATE_RATIO * minOfList(values)) return 'same'
  } else if (!isFaultCount(name)) {
    if (Math.min(runsBefore.length, runsAfter.length) < MIN_RUNS) return 'unknown'
    const doRunsOverlap =
      maxOfList(runsBefore) >= minOfList(runsAfter) && maxOfList(runsAfter) >= minOfList(runsBefore)
    if (doRunsOverlap) return 'same'
  }

  if (before.value === after.value) return 'same'
  if (!higherIs) return 'different'
  const lowerIs = higherIs === 'better' ? 'worse' : 'better'
  return after.value > before.value ? higherIs : lowerIs
}

/**
 * A comparison for --json: the figures of each result, and their differences from the first one.
 */
export const toComparisonJson = (groups: ResultGroup[]) =>
  groups.map(({title, entries}) => ({
    title,
    results: entries.map(({label, file, result}, i) => ({
      label,
      file,
      id: result.id,
      name: result.name,
      kind: result.plan.kind,
      runs: result.runs.length,
      /** The setting that differs from the first result, if it is the only one. */
      compared_setting: findComparedSetting(entries[0].result, result),
      /** If false, `lost` is 0 and says nothing, and the verdict of its difference is `unknown`. */
      loss_measured: !isUnmeasuredLoss(result, 'lost'),
      figures: toObjectByFigure(Object.keys(FIGURES) as FigureName[], (name) =>
        getJsonValue(result, name),
      ),
      differences:
        i === 0
          ? undefined
          : toObjectByFigure([...COMPARED_FIGURES, ...RARE_FAULTS], (name) =>
              getJsonDifference(entries[0].result, result, name),
            ),
    })),
  }))

/** As in a result, `lost` is 0 if it was not measured. */
const getJsonValue = (result: BenchmarkResult, name: FigureName): number | undefined =>
  isUnmeasuredLoss(result, name) ? 0 : summarizeFigure(result, name)?.value

function getJsonDifference(
  first: BenchmarkResult,
  other: BenchmarkResult,
  name: FigureName,
): Difference | undefined {
  if (!isUnmeasuredLoss(first, name) && !isUnmeasuredLoss(other, name)) {
    return computeDifference(first, other, name)
  }
  return {
    first: getJsonValue(first, name) ?? 0,
    value: getJsonValue(other, name) ?? 0,
    verdict: 'unknown',
  }
}

const toObjectByFigure = <T>(
  names: FigureName[],
  of: (name: FigureName) => T | undefined,
): {[name in FigureName]?: T} =>
  Object.fromEntries(
    names.map((name) => [name, of(name)]).filter(([, value]) => value !== undefined),
  )

/**
 * A table for each sweep, which is a stage of a plan file that ran with several values of some
 * settings, and one for each group of the other results.
 */
export function renderComparison(files: FileResult[][]): Text {
  const results = files.map((ofFile) => ofFile.map(({result}) => result))
  // Only a plan file produces several results. A single result is never shown as a sweep.
  const hasPlanResults = files.some((ofFile) => ofFile.length > 1)
  const firstOfEachFile = files.map(([first]) => first!)
  const fileLabels = addLabels(firstOfEachFile, {by: 'file'}).map(({label}) => label)
  const comparison = files.length > 1 ? {files: fileLabels, compare: compareRates} : undefined

  const sweeps = hasPlanResults ? listSweeps(results) : []
  const groups = groupResults(files).flatMap(({title, entries}) =>
    toGroupOrNone(
      title,
      entries.filter(({result}) => !hasPlanResults || !isSwept(result)),
    ),
  )
  return join(
    [...sweeps.map((sweep) => renderSweep(sweep, comparison)), ...groups.map(renderGroup)],
    '\n\n',
  )
}

export const compareRates = (first: BenchmarkResult, other: BenchmarkResult): string =>
  renderDifference(computeDifference(first, other, getRateFigure(first)))

export function renderGroup({title, entries}: ResultGroup): Text {
  const [first, ...others] = entries
  // A row is shown if any result has the figure. `lost` is also shown to say that it was not
  // measured.
  const figures = COMPARED_FIGURES.filter((name) =>
    entries.some(({result}) => isUnmeasuredLoss(result, name) || summarizeFigure(result, name)),
  )
  const rareFaults = RARE_FAULTS.filter((name) =>
    entries.some(({result}) => summarizeFigure(result, name)?.value),
  )
  const head = ['Figure', first.label, ...others.flatMap(({label}) => [label, 'Ratio'])]
  const cell = (name: FigureName, {result}: LabelledEntry) => {
    const summary = summarizeFigure(result, name)
    // An empty cell for a fault could be read as 0.
    const isMissingFault = rareFaults.includes(name) && !summary
    if (isUnmeasuredLoss(result, name) || isMissingFault) return NOT_MEASURED
    return formatAmount(name, summary?.value)
  }

  const rows = [...figures, ...rareFaults].map((name) => [
    name === 'rate' ? 'Rate' : getFigure(name).head,
    cell(name, first),
    ...others.flatMap((entry) => [
      cell(name, entry),
      renderDifference(computeDifference(first.result, entry.result, name)),
    ]),
  ])

  const createTextRow = (name: string, of: (result: BenchmarkResult) => string) => [
    name,
    of(first.result),
    ...others.flatMap(({result}) => [of(result), '']),
  ]
  const hasSearch = entries.some(({result}) => result.limit)
  const table = renderTable(title, head, [
    ...rows,
    ...(hasSearch ? [createTextRow('Limited By', ({limit}) => limit?.by ?? '')] : []),
    ...(figures.includes('p50')
      ? [createTextRow('Latency Of', ({runs}) => runs[0]?.latency?.of ?? '')]
      : []),
    createTextRow('Runs', ({runs}) => formatNumber(runs.length)),
  ])
  if (others.length === 0) return table

  const settings = others.flatMap(({label, result}) => {
    const setting = findComparedSetting(first.result, result)
    return setting === undefined ? [] : [styled`${label}: ${setting}`]
  })
  return join([table, ...settings, explainVerdicts(entries)], '\n')
}

function explainVerdicts(entries: LabelledEntry[]): string {
  if (entries.every(({result}) => result.plan.findRate)) {
    return 'better, worse: the highest rates differ by more than 10%. The other figures are those at that rate.'
  }
  return entries.some(({result}) => result.runs.length < MIN_RUNS)
    ? `Too few runs to judge significance; measure with --repeat ${MIN_RUNS} or more.`
    : 'better, worse: the difference exceeds the variation between runs.'
}

const VERDICTS = {
  better: ', better',
  worse: ', worse',
  different: '',
  same: ', within noise',
  unknown: '',
}

function renderDifference(difference: Difference | undefined): string {
  if (!difference) return ''
  const {ratio, value, first, verdict} = difference
  if (value === first) return '='
  return (
    (ratio === undefined ? `+${formatNumber(value - first)}` : `${ratio.toFixed(2)}x`) +
    VERDICTS[verdict]
  )
}
