// This file reads a plan file. A plan has stages, a stage has jobs, and a job is one benchmark. A
// sweep gives fields several values, and becomes one stage for each combination of them.
//
// There are three phases. The first reads the stages and jobs as they are written (the drafts), the
// second checks the names and number of stages, and the third applies defaults and sweeps. Each
// phase collects its faults in the document, and throws them together before the next one begins.

import {ExitCode, UsageError} from '#core/base/errors.ts'
import {findSimilarWord} from '#core/base/flag-words.ts'
import {joinWithAnd, quote} from '#core/base/text.ts'
import {YamlDocument, type YamlEntry, type YamlValue} from '#core/documents/yaml.ts'
import {readInputText} from '#core/message/stdin.ts'
import {formatNumber} from '#core/output/human.ts'
import {parseAssertion, planHasFigure} from '../../result/assertions.ts'
import {sum} from '../../result/totals.ts'
import {
  type Combination,
  type JobBenchmark,
  type JobField,
  listCombinations,
  planJob,
  readJobFields,
  readSweep,
  type SweepField,
} from './jobs.ts'

/** Stages run one after the other, the jobs of a stage at the same time. */
export type PlanFile = {name?: string; stages: PlanStage[]}
/** `name` is `nameInFile` with the values of a sweep: `sizes size=16 clients=4`. */
export type PlanStage = {name: string; nameInFile: string; jobs: PlanJob[]}
export type PlanJob = {name: string; hasDefaultAssertions?: boolean} & JobBenchmark

/** More stages would run for days: the sweep must be wrong. */
const MAX_STAGES = 1000

type JobDraft = {fields: Map<string, YamlEntry>; sweep: Map<string, YamlEntry>; at: number}
type StageDraft = {name: string; at: number; jobs: JobDraft[]; sweepFields: SweepField[]}

/**
 * Reads a plan file (docs/reference/bench-plans.md) and resolves its sweeps.
 *
 * @param file the name for errors
 * @throws UsageError that describes all faults with their positions
 */
export async function readPlan(text: string, file: string): Promise<PlanFile> {
  const document = new YamlDocument(text, file, 'nats help bench-plans describes plan files')
  const {root} = document
  const topLevel = document.entries(root, 'a plan')
  document.checkKeys(topLevel, ['name', 'defaults', 'stages'], 'a plan')

  const name = optionalText(document, topLevel, 'name')
  const defaults = readJobFields(document, optionalEntries(document, topLevel, 'defaults'), 'a job')
  const drafts = requiredItems(document, topLevel, 'stages', '- name: first', {
    what: 'a plan',
    at: root.at,
  }).map((item) => readStage(document, item))
  document.throwFaults()

  document.checkNames(drafts, 'stages')
  const stageCount = sum(
    drafts.map(({sweepFields}) => sweepFields.reduce((size, {values}) => size * values.length, 1)),
  )

  if (stageCount > MAX_STAGES) {
    const at = drafts.find(({sweepFields}) => sweepFields.length > 0)?.sweepFields[0]?.at ?? root.at
    document.addFault(
      at,
      `sweeps produce ${formatNumber(stageCount)} stages, but the maximum is ${formatNumber(MAX_STAGES)}; remove some values`,
    )
  }

  document.throwFaults()

  const usedDefaults = new Set<string>()
  const stages: PlanStage[] = []
  for (const draft of drafts) {
    stages.push(...(await expandSweeps(document, draft, defaults, usedDefaults)))
  }

  for (const [name, {key, keyAt}] of defaults) {
    if (!usedDefaults.has(name)) document.addFault(keyAt, `no job of this plan uses ${key}`)
  }

  document.throwFaults()
  dropInapplicableDefaultAssertions(stages.flatMap(({jobs}) => jobs))
  return {name, stages}
}

/**
 * Removes an assertion of `defaults` from the jobs that lack its figure. If all jobs lack it, the
 * assertion stays, so that it fails instead of being ignored.
 */
function dropInapplicableDefaultAssertions(all: PlanJob[]): void {
  const plans = all.filter((job) => job.hasDefaultAssertions).map((job) => job.plan)
  for (const plan of plans) {
    plan.assertions &&= plan.assertions.filter((text) => {
      const assertion = parseAssertion(text)
      return (
        planHasFigure(assertion, plan) || !plans.some((other) => planHasFigure(assertion, other))
      )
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

/**
 * The items of the list `name`. Adds a fault if the list is missing or empty.
 *
 * @param example a valid list, for the fault if the value is no list
 */
function requiredItems(
  document: YamlDocument,
  entries: Map<string, YamlEntry>,
  name: string,
  example: string,
  owner: {what: string; at: number},
): YamlValue[] {
  const entry = entries.get(name)
  if (entry) return document.items(entry, name, example)
  document.addFault(owner.at, `${owner.what} needs ${name}, a list`)
  return []
}

function readStage(document: YamlDocument, item: YamlValue): StageDraft {
  const stage = document.entries(item, 'a stage')
  document.checkKeys(stage, ['name', 'sweep', 'jobs'], 'a stage')
  const at = stage.get('name')?.at ?? item.at
  if (!stage.has('name')) document.addFault(item.at, 'a stage needs a name')
  const name = optionalText(document, stage, 'name') ?? ''
  const jobs = requiredItems(document, stage, 'jobs', '- kind: pub', {
    what: 'a stage',
    at: item.at,
  }).map((job) => readJob(document, job))
  const sweep = readSweep(document, optionalEntries(document, stage, 'sweep'))

  return {
    name,
    at,
    jobs,
    sweepFields: [sweep, ...jobs.map((job, i) => readSweep(document, job.sweep, i))].flat(),
  }
}

function readJob(document: YamlDocument, item: YamlValue): JobDraft {
  const entries = document.entries(item, 'a job')
  const sweep = optionalEntries(document, entries, 'sweep')
  const fields = readJobFields(document, entries, 'a job', ['name', 'sweep'])
  fields.delete('sweep')

  for (const [name, {key, keyAt}] of readJobFields(document, sweep, 'a sweep')) {
    if (fields.has(name)) {
      document.addFault(keyAt, `${key} is both a field and in the sweep of this job; remove one`)
    }
  }

  return {fields, sweep, at: item.at}
}

/**
 * Creates a stage for each combination of a sweep.
 *
 * @param usedDefaults collects the names of used defaults
 */
async function expandSweeps(
  document: YamlDocument,
  {name: nameInFile, jobs: drafts, sweepFields}: StageDraft,
  defaults: Map<string, YamlEntry>,
  usedDefaults: Set<string>,
): Promise<PlanStage[]> {
  const usedSweepFields = new Set<SweepField>()
  const jobNames = chooseJobNames(document, drafts)
  const defaultFields = [...defaults].map(([name, entry]): [string, JobField] => [
    name,
    {...entry, isShared: true, markUsed: () => usedDefaults.add(name)},
  ])
  const stages: PlanStage[] = []

  for (const {values, label} of listCombinations(sweepFields, jobNames)) {
    const jobs: PlanJob[] = []
    for (const [i, draft] of drafts.entries()) {
      const sweptFields = listSweptFields(values, i, usedSweepFields)
      // Later entries replace earlier ones. The job's own sweep comes after that of the stage.
      const fields = new Map<string, JobField>([...defaultFields, ...sweptFields, ...draft.fields])
      // The offset of a key shows where it is from. A field that both lack counts as the same.
      const isAsInDefaults = (name: string) => fields.get(name)?.keyAt === defaults.get(name)?.keyAt
      // A default that a job replaces counts as used.
      for (const name of defaults.keys()) if (!isAsInDefaults(name)) usedDefaults.add(name)
      fields.delete('name')

      const benchmark = await planJob(document, fields, draft.at)
      const hasDefaultAssertions = isAsInDefaults('assert')
      if (benchmark) jobs.push({name: jobNames[i]!, hasDefaultAssertions, ...benchmark})
    }
    stages.push({name: nameInFile + label, nameInFile, jobs: runUntilSearchEnds(jobs)})
  }

  for (const field of sweepFields) {
    if (!usedSweepFields.has(field)) {
      document.addFault(
        field.at,
        `no job of this stage uses the sweep parameter ${field.values[0]!.key}`,
      )
    }
  }

  return stages
}

/** The values of a combination that a job gets: from the sweep of its stage, and from its own. */
function listSweptFields(values: Combination['values'], jobIndex: number, used: Set<SweepField>) {
  return values.flatMap(({field, value}): [string, JobField][] => {
    const isShared = field.jobIndex === undefined
    if (!isShared && field.jobIndex !== jobIndex) return []
    return [[field.name, {...value, isShared, markUsed: () => used.add(field)}]]
  })
}

/**
 * If a job searches with `find-rate`, the other jobs of its stage are background load. This removes
 * their duration and repetitions, so that they run until the search ends, unless they have `msgs`.
 */
function runUntilSearchEnds(jobs: PlanJob[]): PlanJob[] {
  if (!jobs.some(({plan}) => plan.findRate)) return jobs
  return jobs.map((job) => {
    const hasGivenMsgs = job.words.some((word) => word.startsWith('--msgs='))
    if (job.plan.findRate || hasGivenMsgs) return job
    const words = job.words.filter((word) => !/^--(duration|repeat)=/.test(word))
    const plan = {...job.plan, messages: undefined, duration: undefined, repeat: 1}
    // Agents create their plan from the words. Without a duration, they would stop after the
    // default number of messages.
    return {...job, plan, words: ['--duration=24h', ...words]}
  })
}

/** The name of each job, or its kind, with a number if necessary: `pub 2`. */
function chooseJobNames(document: YamlDocument, drafts: JobDraft[]): string[] {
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
export async function loadPlan(argument: string, signal: AbortSignal): Promise<PlanFile> {
  if (argument.trimStart().startsWith('{')) return readPlan(argument, 'PLAN')
  const text = await readInputText(argument, {
    maxSize: MAX_BYTES,
    absentCode: ExitCode.NotFound,
    signal,
  })
  return readPlan(text, argument === '-' ? 'stdin' : argument)
}

/**
 * Selects stages by name. The name in the file selects all combinations of a sweep.
 *
 * @throws UsageError
 */
export function selectStages(stages: PlanStage[], names: string[] | undefined): PlanStage[] {
  if (!names) return stages

  const hasName = (stage: PlanStage, name: string) =>
    stage.name === name || stage.nameInFile === name
  for (const name of names) {
    if (stages.some((stage) => hasName(stage, name))) continue
    const known = [...new Set(stages.map(({nameInFile}) => nameInFile))]
    const near = findSimilarWord(name, known)
    throw new UsageError(
      `--stage: there is no stage ${quote(name)}`,
      near ? `did you mean ${near}?` : `there are ${joinWithAnd(known)}`,
    )
  }

  return stages.filter((stage) => names.some((name) => hasName(stage, name)))
}
