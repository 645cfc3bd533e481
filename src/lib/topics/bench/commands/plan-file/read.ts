import {ExitCode, UsageError} from '#core/base/errors.ts'
import {findSimilarWord} from '#core/base/flag-words.ts'
import {joinWithAnd, quote} from '#core/base/text.ts'
import {YamlDocument, type YamlEntry, type YamlValue} from '#core/documents/yaml.ts'
import {readInputText} from '#core/message/stdin.ts'
import {bytes, counted, duration, formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {join, type Text} from '#core/output/sanitize.ts'
import {mergeLatencies} from '../../measure/tally.ts'
import {describeLimit} from '../../report/search.ts'
import {isSwept, listSweeps, renderSweep} from '../../report/sweep.ts'
import {appliesTo, parseAssertion} from '../../result/assertions.ts'
import {
  formatCell,
  getFigure,
  isUnmeasured,
  NOT_MEASURED,
  summarizeFigure,
} from '../../result/figures.ts'
import type {BenchmarkResult} from '../../result/result.ts'
import {describeLatencies, selectWorkerColumns} from '../../result/selection.ts'
import {sum} from '../../result/totals.ts'
import {
  combinations,
  type JobField,
  type MatrixAxis,
  planJob,
  readJobFields,
  readSweep,
  type Work,
} from './jobs.ts'

/** Stages run one after the other, the jobs of a stage at the same time. */
type PlanFile = {name?: string; stages: PlanStage[]}
/**
 * `written` is the name in the file; `name` includes the values of a sweep:
 * `sizes size=16 clients=4`.
 */
export type PlanStage = {name: string; written: string; jobs: PlanJob[]}
export type PlanJob = {name: string; hasDefaultAssertions?: boolean} & Work

/** More stages would run for days: the sweep must be wrong. */
const MAX_STAGES = 1000

type JobDraft = {fields: Map<string, YamlEntry>; sweep: Map<string, YamlEntry>; at: number}
type StageDraft = {name: string; at: number; jobs: JobDraft[]; sweeps: MatrixAxis[]}

/**
 * Reads a plan file (docs/reference/bench-plans.md) and resolves its sweeps.
 *
 * @param file the name for errors
 * @throws UsageError that describes all faults with their positions
 */
export async function readPlan(text: string, file: string): Promise<PlanFile> {
  const document = new YamlDocument(text, file, 'nats help bench-plans describes plan files')
  const {root} = document
  const plan = document.entries(root, 'a plan')
  document.checkKeys(plan, ['name', 'defaults', 'stages'], 'a plan')

  const name = optionalText(document, plan, 'name')
  const defaults = readJobFields(document, optionalEntries(document, plan, 'defaults'), 'a job')
  const drafts = readItems(document, plan, 'stages', '- name: first', {
    what: 'a plan',
    at: root.at,
  }).map((item) => readStage(document, item))
  document.throwFaults()

  document.checkNames(drafts, 'stages')
  const count = sum(
    drafts.map(({sweeps}) => sweeps.reduce((size, {values}) => size * values.length, 1)),
  )

  if (count > MAX_STAGES) {
    const at = drafts.find(({sweeps}) => sweeps.length > 0)?.sweeps[0]?.at ?? root.at
    document.fault(
      at,
      `sweeps produce ${formatNumber(count)} stages, but the maximum is ${formatNumber(MAX_STAGES)}; remove some values`,
    )
  }

  document.throwFaults()

  const used = new Set<string>()
  const stages: PlanStage[] = []
  for (const draft of drafts) stages.push(...(await resolve(document, draft, defaults, used)))

  for (const [name, {key, keyAt}] of defaults) {
    if (!used.has(name)) document.fault(keyAt, `no job of this plan uses ${key}`)
  }

  document.throwFaults()
  limitDefaultAssertions(stages.flatMap(({jobs}) => jobs))
  return {name, stages}
}

/** An assertion in `defaults` is only about the jobs that have its figure, if there are any. */
function limitDefaultAssertions(all: PlanJob[]): void {
  const plans = all.filter((job) => job.hasDefaultAssertions).map((job) => job.plan)
  for (const plan of plans) {
    plan.assertions &&= plan.assertions.filter((text) => {
      const assertion = parseAssertion(text)
      return appliesTo(assertion, plan) || !plans.some((other) => appliesTo(assertion, other))
    })
  }
}

function optionalText(
  document: YamlDocument,
  entries: Map<string, YamlEntry>,
  name: string,
): string | undefined {
  const entry = entries.get(name)
  return entry && document.text(entry, name)
}

function optionalEntries(
  document: YamlDocument,
  entries: Map<string, YamlEntry>,
  name: string,
): Map<string, YamlEntry> {
  const entry = entries.get(name)
  return entry ? document.entries(entry, name) : new Map()
}

function readItems(
  document: YamlDocument,
  entries: Map<string, YamlEntry>,
  name: string,
  example: string,
  {what, at}: {what: string; at: number},
): YamlValue[] {
  const entry = entries.get(name)
  if (entry) return document.items(entry, name, example)
  document.fault(at, `${what} needs ${name}, a list`)
  return []
}

function readStage(document: YamlDocument, item: YamlValue): StageDraft {
  const stage = document.entries(item, 'a stage')
  document.checkKeys(stage, ['name', 'sweep', 'jobs'], 'a stage')
  const at = stage.get('name')?.at ?? item.at
  if (!stage.has('name')) document.fault(item.at, 'a stage needs a name')
  const name = optionalText(document, stage, 'name') ?? ''
  const jobs = readItems(document, stage, 'jobs', '- kind: pub', {
    what: 'a stage',
    at: item.at,
  }).map((job) => readJob(document, job))
  const sweep = readSweep(document, optionalEntries(document, stage, 'sweep'))

  return {
    name,
    at,
    jobs,
    sweeps: [sweep, ...jobs.map((job, i) => readSweep(document, job.sweep, i))].flat(),
  }
}

function readJob(document: YamlDocument, item: YamlValue): JobDraft {
  const entries = document.entries(item, 'a job')
  const sweep = optionalEntries(document, entries, 'sweep')
  const fields = readJobFields(document, entries, 'a job', ['name', 'sweep'])
  fields.delete('sweep')

  for (const [name, {key, keyAt}] of readJobFields(document, sweep, 'a sweep')) {
    if (fields.has(name)) {
      document.fault(keyAt, `${key} is both a field and in the sweep of this job; remove one`)
    }
  }

  return {fields, sweep, at: item.at}
}

/**
 * Creates a stage for each combination of a sweep.
 *
 * @param used collects the names of used defaults
 */
async function resolve(
  document: YamlDocument,
  {name: written, jobs: drafts, sweeps}: StageDraft,
  defaults: Map<string, YamlEntry>,
  used: Set<string>,
): Promise<PlanStage[]> {
  const usedAxes = new Set<MatrixAxis>()
  const names = jobNames(document, drafts)
  const defaultFields = [...defaults].map(([name, entry]): [string, JobField] => [
    name,
    {...entry, optional: true, use: () => used.add(name)},
  ])
  const stages: PlanStage[] = []

  for (const {values, label} of combinations(sweeps, names)) {
    const jobs: PlanJob[] = []
    for (const [i, draft] of drafts.entries()) {
      const swept = values
        .filter(({axis}) => axis.job === i || axis.job === undefined)
        .map(({axis, value}): [string, JobField] => [
          axis.name,
          {...value, optional: axis.job === undefined, use: () => usedAxes.add(axis)},
        ])
      // Later entries replace earlier ones. The job's own sweep comes after that of the stage.
      const fields = new Map<string, JobField>([...defaultFields, ...swept, ...draft.fields])
      // A default that a job replaces counts as used.
      for (const [name, {keyAt}] of defaults) if (fields.get(name)!.keyAt !== keyAt) used.add(name)
      fields.delete('name')

      const work = await planJob(document, fields, draft.at)
      const hasDefaultAssertions = fields.get('assert')?.keyAt === defaults.get('assert')?.keyAt
      if (work) jobs.push({name: names[i]!, hasDefaultAssertions, ...work})
    }
    stages.push({name: written + label, written, jobs: followSearch(jobs)})
  }

  for (const axis of sweeps) {
    if (!usedAxes.has(axis)) {
      document.fault(
        axis.at,
        `no job of this stage uses the sweep parameter ${axis.values[0]!.key}`,
      )
    }
  }

  return stages
}

/** The other jobs of a stage are the load beside its search, so only `msgs` ends them earlier. */
function followSearch(jobs: PlanJob[]): PlanJob[] {
  if (!jobs.some(({plan}) => plan.findRate)) return jobs
  return jobs.map((job) => {
    if (job.plan.findRate || job.words.some((word) => word.startsWith('--msgs='))) return job
    const words = job.words.filter((word) => !/^--(duration|repeat)=/.test(word))
    const plan = {...job.plan, messages: undefined, duration: undefined, repeat: 1}
    // Agents would use the default number of messages.
    return {...job, plan, words: ['--duration=24h', ...words]}
  })
}

/** The name of each job, or its kind, with a number if necessary: `pub 2`. */
function jobNames(document: YamlDocument, drafts: JobDraft[]): string[] {
  const seen = new Map<string, number>()
  const named = drafts.map(({fields, at}) => {
    const field = fields.get('name')
    const name = optionalText(document, fields, 'name')
    if (field && name !== undefined) return {name, at: field.at}
    const kind = optionalText(document, fields, 'kind') ?? 'job'
    const count = (seen.get(kind) ?? 0) + 1
    seen.set(kind, count)
    return {name: count > 1 ? `${kind} ${count}` : kind, at}
  })
  document.checkNames(named, 'jobs of this stage')
  return named.map(({name}) => name)
}

const MAX_BYTES = 1 << 20

/**
 * Reads the argument of `bench run`: a file, `-` for stdin, or a plan in braces.
 *
 * @throws NotFoundError; as readPlan
 */
export async function loadPlan(plan: string, signal: AbortSignal): Promise<PlanFile> {
  if (plan.trimStart().startsWith('{')) return readPlan(plan, 'PLAN')
  const text = await readInputText(plan, {
    maxSize: MAX_BYTES,
    absentCode: ExitCode.NotFound,
    signal,
  })
  return readPlan(text, plan === '-' ? 'stdin' : plan)
}

/**
 * Selects stages by name. The name in the file selects all combinations of a sweep.
 *
 * @throws UsageError
 */
export function selectStages(stages: PlanStage[], names: string[] | undefined): PlanStage[] {
  if (!names) return stages

  const hasName = (name: string) => (stage: PlanStage) =>
    stage.name === name || stage.written === name
  for (const name of names) {
    if (stages.some(hasName(name))) continue
    const known = [...new Set(stages.map(({written}) => written))]
    const near = findSimilarWord(name, known)
    throw new UsageError(
      `--stage: there is no stage ${quote(name)}`,
      near ? `did you mean ${near}?` : `there are ${joinWithAnd(known)}`,
    )
  }

  return stages.filter((stage) => names.some((name) => hasName(name)(stage)))
}

export function renderPlanFile({name, stages}: PlanFile): Text {
  const jobs = sum(stages.map((stage) => stage.jobs.length))
  const title = `${name ?? 'Plan'}: ${counted(stages.length, 'stage')}, ${counted(jobs, 'job')}`
  const head = ['Stage', 'Job', 'Kind', 'On', 'Clients', 'Messages', 'Size', 'Rate', 'Duration']
  const rows = stages.flatMap((stage) =>
    stage.jobs.map(({name: job, plan}, i) => [
      i === 0 ? stage.name : '',
      job,
      plan.kind,
      plan.subject ?? plan.stream?.name ?? plan.bucket?.name ?? '',
      plan.subscribers === undefined ? `${plan.clients}` : `${plan.clients} + ${plan.subscribers}`,
      plan.messages === undefined ? '' : formatNumber(plan.messages),
      bytes(plan.size),
      plan.rate === undefined ? '' : `${formatNumber(plan.rate)}/s`,
      plan.duration === undefined ? '' : duration(plan.duration),
    ]),
  )
  return renderTable(title, head, rows, {
    shorten: ['Stage', 'On'],
    drop: ['Duration', 'Rate', 'On'],
  })
}

export function renderResults(results: BenchmarkResult[]): Text {
  const others = results.filter((result) => !isSwept(result))
  const sweeps = listSweeps([results]).map((sweep) => renderSweep(sweep))
  return join(others.length > 0 ? [renderJobs(others), ...sweeps] : sweeps, '\n\n')
}

function renderJobs(results: BenchmarkResult[]): Text {
  const hasSearch = results.some(({limit}) => limit)
  const ofWorkers = selectWorkerColumns(results)
  const head = [
    'Stage and job',
    'Messages',
    'Messages/s',
    'Bytes/s',
    'p50',
    'p99',
    'Errors',
    'Lost',
    ...ofWorkers.map((name) => getFigure(name).head),
    ...(hasSearch ? ['Limited by'] : []),
  ]

  const rows = results.map((result) => {
    const {name = '', runs, rate, highest_rate: highest, limit} = result
    const total = (figure: 'messages' | 'errors' | 'lost' | 'byte_rate') =>
      sum(runs.map((run) => run[figure]))
    const latency = mergeLatencies(runs.map((run) => run.latency))
    const time = (microseconds: number | undefined) =>
      microseconds === undefined ? '' : duration(microseconds / 1000)

    return [
      name,
      formatNumber(total('messages')),
      formatNumber(Math.round(highest ?? rate.median)),
      bytes(total('byte_rate') / runs.length),
      time(latency?.p50),
      time(latency?.p99),
      formatNumber(total('errors')),
      isUnmeasured(result, 'lost') ? NOT_MEASURED : formatNumber(total('lost')),
      ...ofWorkers.map((name) => formatCell(name, summarizeFigure(result, name)?.value)),
      ...(hasSearch ? [limit ? describeLimit(limit) : ''] : []),
    ]
  })
  const table = renderTable('Results', head, rows, {
    shorten: ['Limited by', 'Stage and job'],
    drop: ['Lost', 'Errors', 'Bytes/s', 'Messages'],
  })
  return join([table, ...describeLatencies(results)], '\n')
}
