import {joinWithAnd} from '#core/base/text.ts'
import {
  flagValue,
  validFields,
  type YamlDocument,
  type YamlEntry,
  type YamlFlag,
} from '#core/documents/yaml.ts'
import {type BenchKindName, type BenchmarkPlan, KINDS, kinds} from '../../kinds/index.ts'
import {jobFlags, readPayload} from '../../plan/flags.ts'
import {type GivenFlag, toAgentWords} from '../../run/agent-arguments.ts'
import {createPlan} from '../../run/create-plan.ts'

type JobFlag = YamlFlag & {allowNo?: boolean}

const getJobFields = (kind: BenchKindName) =>
  new Map(Object.entries(jobFlags(kinds[kind].flags) as unknown as {[name: string]: JobFlag}))

/** The flag names of aliases, for example `throughput` for `rate`. */
const ALIASES = new Map(
  KINDS.flatMap((kind) =>
    [...getJobFields(kind)].flatMap(([name, {aliases = []}]) =>
      aliases.map((alias) => [alias, name] as const),
    ),
  ),
)

const listFieldNames = (kind: BenchKindName) => [
  ...Object.keys(kinds[kind].args),
  ...getJobFields(kind).keys(),
]
const KNOWN_FIELDS = [...new Set(['kind', ...KINDS.flatMap(listFieldNames), ...ALIASES.keys()])]

/**
 * A field of a job. `use` is called if the kind has the field. If not, `optional` fields are
 * ignored.
 */
export type JobField = YamlEntry & {optional?: boolean; use?: () => void}

/**
 * A benchmark to run. `readPayload` reads the file of --payload when the job starts, because the
 * files of all stages together could need too much memory.
 */
export type Work = {plan: BenchmarkPlan; words: string[]; readPayload: () => Uint8Array | undefined}

/**
 * Checks the fields of a job, and returns them by the names of their flags.
 *
 * @param others further valid fields
 */
export function readJobFields(
  document: YamlDocument,
  entries: Map<string, YamlEntry>,
  what: string,
  others: string[] = [],
) {
  document.checkKeys(
    entries,
    [...others, ...KNOWN_FIELDS],
    what,
    'a kind, and the flags and arguments of its command',
  )

  const fields = new Map<string, YamlEntry>()
  for (const entry of entries.values()) {
    const name = ALIASES.get(entry.key) ?? entry.key
    const other = fields.get(name)
    if (other) {
      document.fault(entry.keyAt, `${other.key} and ${entry.key} are the same; give one of them`)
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
  if (!kindField) document.fault(at, 'a job needs a kind, for example kind: js pub async')
  kindField?.use?.()
  const kind = kindField && document.oneOf(kindField, 'kind', KINDS)
  if (!kind) return undefined

  const {options, given, isValid} = await readJobValues(document, kind, fields)
  if ('subject' in kinds[kind].args && !fields.has('subject')) {
    document.fault(at, `a job of kind ${kind} needs a subject`)
  }

  if (!isValid) return undefined
  return validFields(document, fields, at, () => ({
    plan: createPlan(kind, options, readPayload(options)?.length),
    words: toAgentWords(kind, given),
    readPayload: () => readPayload(options),
  }))
}

/** Reads the fields of a job as options for its plan, and as flags for agents. */
async function readJobValues(
  document: YamlDocument,
  kind: BenchKindName,
  fields: Map<string, JobField>,
) {
  const flags = getJobFields(kind)
  const {args} = kinds[kind]

  const given: GivenFlag[] = []
  const options: {[name: string]: unknown} = {}
  let isValid = true
  for (const [name, field] of fields) {
    if (name === 'kind') continue

    const {key, keyAt, optional, use} = field
    const flag = flags.get(name)
    if (!flag && !(name in args)) {
      if (optional) continue

      document.fault(keyAt, describeForeignField(kind, name, key))
      isValid = false
      continue
    }

    use?.()
    const value = flag ? await flagValue(document, field, flag) : document.text(field, key)
    if (value === undefined) isValid = false

    // Without a `--no-…` flag, the command line cannot express `false`, which is the default.
    if (value === undefined || (flag && value === false && !flag.allowNo)) continue
    options[name] = value
    given.push(...readGivenValues(document, field, flag && name, value))
  }

  return {options, given, isValid}
}

/** @param key the name as it is written, which may be an alias */
function describeForeignField(kind: BenchKindName, name: string, key: string): string {
  const others = KINDS.filter((other) => listFieldNames(other).includes(name))
  return `${kind} has no field ${key}; ${joinWithAnd(others)} ${others.length > 1 ? 'have' : 'has'} it`
}

/**
 * Converts a valid field to flags as on the command line.
 *
 * @param flag undefined for the subject
 */
function readGivenValues(
  document: YamlDocument,
  field: JobField,
  flag: string | undefined,
  value: unknown,
): GivenFlag[] {
  if (typeof value === 'boolean') return [{flag, input: value ? `--${flag}` : `--no-${flag}`}]
  const items = document.isList(field) ? document.items(field, field.key) : [field]
  return items.map((item) => ({flag, input: document.text(item, field.key)!}))
}

/** A field with several values, for all jobs of a stage or for one of them. */
export type MatrixAxis = {
  name: string
  at: number
  job?: number
  values: (YamlEntry & {text: string})[]
}
type Combination = {values: {axis: MatrixAxis; value: YamlEntry}[]; label: string}

/** Reads a sweep: `{size: [16, 1KiB], clients: [1, 4]}`. */
export const readSweep = (
  document: YamlDocument,
  sweep: Map<string, YamlEntry>,
  job?: number,
): MatrixAxis[] =>
  [...readJobFields(document, sweep, 'a sweep')].map(([name, entry]) => {
    const {key, keyAt} = entry
    const values = document.items(entry, key, '[16, 128, 1KiB]').flatMap((item) => {
      const text = document.text(item, key)
      return text === undefined ? [] : [{...item, key, keyAt, text}]
    })

    for (const [i, {text, at}] of values.entries()) {
      if (values.findIndex((other) => other.text === text) < i) {
        document.fault(at, `${key} has ${text} twice`)
      }
    }

    return {name, at: keyAt, job, values}
  })

/**
 * All combinations of the values; the last field varies fastest.
 *
 * @param jobs names of the jobs, for the labels
 */
export function combinations(axes: MatrixAxis[], jobs: string[]): Combination[] {
  let all: Combination[] = [{values: [], label: ''}]
  for (const axis of axes) {
    const prefix = axis.job === undefined || jobs.length < 2 ? '' : `${jobs[axis.job]}.`
    all = all.flatMap(({values, label}) =>
      axis.values.map((value) => ({
        values: [...values, {axis, value}],
        label: `${label} ${prefix}${value.key}=${value.text}`,
      })),
    )
  }
  return all
}
