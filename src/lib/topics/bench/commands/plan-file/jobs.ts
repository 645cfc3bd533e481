// This file reads the jobs of a plan file. A job is one benchmark, and its fields are the flags and
// the argument of its command. A sweep gives some fields several values, and the stage runs once
// for each combination of them. Errors in the file are not thrown: the document collects them as
// faults, each with its offset in the text (`at`).

import {joinWithAnd} from '#core/base/text.ts'
import type {YamlDocument, YamlEntry} from '#core/documents/yaml.ts'
import {catchFieldErrors, readFlagValue, type YamlFlag} from '#core/documents/yaml-flags.ts'
import {type BenchKindName, type BenchmarkPlan, KINDS, kinds} from '../../kinds/index.ts'
import {jobFlags, readPayload} from '../../plan/flags.ts'
import {type GivenFlag, toAgentWords} from '../../run/agent-arguments.ts'
import {createPlan} from '../../run/create-plan.ts'

type JobFlag = YamlFlag & {allowNo?: boolean}

const getJobFlags = (kind: BenchKindName) =>
  new Map(Object.entries(jobFlags(kinds[kind].flags) as unknown as {[name: string]: JobFlag}))

/** Maps each alias to the name of its flag, for example `rate` to `throughput`. */
const FLAGS_BY_ALIAS = new Map(
  KINDS.flatMap((kind) =>
    [...getJobFlags(kind)].flatMap(([name, {aliases = []}]) =>
      aliases.map((alias) => [alias, name] as const),
    ),
  ),
)

const listFieldNames = (kind: BenchKindName) => [
  ...Object.keys(kinds[kind].args),
  ...getJobFlags(kind).keys(),
]
const KNOWN_FIELDS = [
  ...new Set(['kind', ...KINDS.flatMap(listFieldNames), ...FLAGS_BY_ALIAS.keys()]),
]

export type JobField = YamlEntry & {
  /**
   * Whether the field is for several jobs, as a default or in the sweep of a stage. Then a job
   * whose kind lacks the field ignores it.
   */
  isShared?: boolean
  /** Called if the kind has the field. A default or sweep that no job uses is a fault. */
  markUsed?: () => void
}

/**
 * A benchmark to run. `words` are its flags and subject, for agents. `readPayload` reads the file
 * of --payload when the job starts, because the files of all stages together could need too much
 * memory.
 */
export type JobBenchmark = {
  plan: BenchmarkPlan
  words: string[]
  readPayload: () => Uint8Array | undefined
}

/**
 * Checks that some kind has each field, and returns the fields with their aliases resolved.
 *
 * @param what the owner of the fields, for faults: `a job`
 * @param otherKeys keys that are valid although they are no flags
 */
export function readJobFields(
  document: YamlDocument,
  entries: Map<string, YamlEntry>,
  what: string,
  otherKeys: string[] = [],
) {
  document.checkKeys(
    entries,
    [...otherKeys, ...KNOWN_FIELDS],
    what,
    'a kind, and the flags and arguments of its command',
  )

  const fields = new Map<string, YamlEntry>()
  for (const entry of entries.values()) {
    const name = FLAGS_BY_ALIAS.get(entry.key) ?? entry.key
    const other = fields.get(name)
    if (other) {
      document.addFault(entry.keyAt, `${other.key} and ${entry.key} are the same; give one of them`)
    }
    fields.set(name, entry)
  }

  return fields
}

/**
 * Creates the plan of a job, like the command of its kind. Returns undefined if there are faults.
 *
 * @param fields by the names of their flags
 * @param at the position of the job
 */
export async function planJob(document: YamlDocument, fields: Map<string, JobField>, at: number) {
  const kindField = fields.get('kind')
  if (!kindField) document.addFault(at, 'a job needs a kind, for example kind: js pub async')
  kindField?.markUsed?.()
  const kind = kindField && document.oneOf(kindField, 'kind', KINDS)
  if (!kind) return undefined

  const {options, givenFlags, isValid} = await readJobValues(document, kind, fields)
  if ('subject' in kinds[kind].args && !fields.has('subject')) {
    document.addFault(at, `a job of kind ${kind} needs a subject`)
  }

  // A missing subject does not end this, so that the other faults of the job are reported too.
  if (!isValid) return undefined
  return catchFieldErrors(document, fields, at, () => ({
    plan: createPlan(kind, options, readPayload(options)?.length),
    words: toAgentWords(kind, givenFlags),
    readPayload: () => readPayload(options),
  }))
}

/** Reads the fields of a job as parsed `options` for its plan, and as `givenFlags` for agents. */
async function readJobValues(
  document: YamlDocument,
  kind: BenchKindName,
  fields: Map<string, JobField>,
) {
  const flags = getJobFlags(kind)
  const {args} = kinds[kind]

  const givenFlags: GivenFlag[] = []
  const options: {[name: string]: unknown} = {}
  let isValid = true
  for (const [name, field] of fields) {
    if (name === 'kind') continue

    const {key, keyAt, isShared, markUsed} = field
    const flag = flags.get(name)
    if (!flag && !(name in args)) {
      if (isShared) continue

      document.addFault(keyAt, describeFieldOfOtherKinds(kind, name, key))
      isValid = false
      continue
    }

    markUsed?.()
    const value = flag ? await readFlagValue(document, field, flag) : document.text(field, key)
    if (value === undefined) isValid = false

    // Without a `--no-…` flag, the command line cannot express `false`, which is the default.
    const isDefault = flag && value === false && !flag.allowNo
    if (value === undefined || isDefault) continue
    options[name] = value
    const flagName = flag ? name : undefined
    givenFlags.push(...toGivenFlags(document, field, flagName, value))
  }

  return {options, givenFlags, isValid}
}

/** @param key the name as it is written, which may be an alias */
function describeFieldOfOtherKinds(kind: BenchKindName, name: string, key: string): string {
  const kindsWithField = KINDS.filter((other) => listFieldNames(other).includes(name))
  return `${kind} has no field ${key}; ${joinWithAnd(kindsWithField)} ${kindsWithField.length > 1 ? 'have' : 'has'} it`
}

/**
 * Converts a valid field to flags as on the command line.
 *
 * @param flagName undefined for the subject
 */
function toGivenFlags(
  document: YamlDocument,
  field: JobField,
  flagName: string | undefined,
  value: unknown,
): GivenFlag[] {
  if (typeof value === 'boolean') {
    return [{flag: flagName, input: value ? `--${flagName}` : `--no-${flagName}`}]
  }
  const items = document.isList(field) ? document.items(field, field.key) : [field]
  return items.map((item) => ({flag: flagName, input: document.text(item, field.key)!}))
}

/** A field with several values, for all jobs of a stage or for one of them. */
export type SweepField = {
  name: string
  at: number
  /** The job that has the sweep; undefined for the sweep of the stage. */
  jobIndex?: number
  values: (YamlEntry & {text: string})[]
}
/** One value of each field. `label` is added to the name of the stage: ` size=16 clients=4`. */
export type Combination = {values: {field: SweepField; value: YamlEntry}[]; label: string}

/** Reads a sweep: `{size: [16, 1KiB], clients: [1, 4]}`. */
export const readSweep = (
  document: YamlDocument,
  sweep: Map<string, YamlEntry>,
  jobIndex?: number,
): SweepField[] =>
  [...readJobFields(document, sweep, 'a sweep')].map(([name, entry]) => {
    const {key, keyAt} = entry
    const values = document.items(entry, key, '[16, 128, 1KiB]').flatMap((item) => {
      const text = document.text(item, key)
      return text === undefined ? [] : [{...item, key, keyAt, text}]
    })

    for (const [i, {text, at}] of values.entries()) {
      if (values.findIndex((other) => other.text === text) < i) {
        document.addFault(at, `${key} has ${text} twice`)
      }
    }

    return {name, at: keyAt, jobIndex, values}
  })

/**
 * All combinations of the values; the last field varies fastest.
 *
 * @param jobNames names of the jobs, for the labels
 */
export function listCombinations(sweepFields: SweepField[], jobNames: string[]): Combination[] {
  let combinations: Combination[] = [{values: [], label: ''}]
  for (const field of sweepFields) {
    const {jobIndex} = field
    const needsJobName = jobIndex !== undefined && jobNames.length > 1
    const prefix = needsJobName ? `${jobNames[jobIndex]}.` : ''
    combinations = combinations.flatMap(({values, label}) =>
      field.values.map((value) => ({
        values: [...values, {field, value}],
        label: `${label} ${prefix}${value.key}=${value.text}`,
      })),
    )
  }
  return combinations
}
