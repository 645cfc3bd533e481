// Finds a setting by any of its names: the field, or the flag of a stream, consumer or bucket.
import {findSimilarWord, flagTable} from '#core/base/flag-words.ts'
import {FLAG_SYNONYMS, findSynonyms, isSameName} from '#core/base/synonyms.ts'
import {type Syntax, withUsage} from '#core/flags/syntax.ts'
import {BUCKET_FIELDS} from '../bucket/fields.ts'
import {CONSUMER_FIELDS} from '../config/consumer-fields.ts'
import type {Fields} from '../config/fields.ts'
import {isFixed} from '../config/fixed.ts'
import {INDIRECT_FLAGS} from '../config/indirect-flags.ts'
import {STREAM_FIELDS} from '../config/stream-fields.ts'

/** A field (`placement.tags`), and the flags that set it. */
type Setting = {path: string; flags: string[]}

/** Fields that have a command of their own. */
const COMMANDS: {[topicAndPath: string]: string} = {
  'stream sealed': 'stream seal',
  'object sealed': 'object seal',
  'consumer pause_until': 'consumer pause',
}

/** An object has the flags of its fields too. */
function listSettings(fields: Fields, parent = ''): Setting[] {
  return Object.entries(fields).flatMap(([name, {kind, flag}]) => {
    const path = parent + name
    const hasFields = !flag && typeof kind === 'object' && 'fields' in kind
    const inner = hasFields ? listSettings(kind.fields, `${path}.`) : []
    const flags = flag ? [flag] : (INDIRECT_FLAGS[path] ?? inner.flatMap(({flags}) => flags))
    const ofBuckets = fields === STREAM_FIELDS ? BUCKET_FIELDS[name]?.flag : undefined
    return [...inner, {path, flags: [...new Set(flags.concat(ofBuckets ?? []))]}]
  })
}

function findSetting(name: string, fields: Fields): Setting | undefined {
  const settings = listSettings(fields)
  // --marker-ttl also sets allow_msg_ttl, but its value is that of subject_delete_marker_ttl.
  const findByFlag = (wanted: string) => {
    const found = settings.filter(({flags}) => flags.some((flag) => isSameName(flag, wanted)))
    return found.find(({path}) => path !== 'allow_msg_ttl') ?? found[0]
  }
  const synonyms = findSynonyms(FLAG_SYNONYMS, name).filter((ours) => ours.startsWith('--'))
  // filter_subject and filter_subjects differ only in the plural.
  const named = settings.filter(({path}) => isSameName(path, name))
  return (
    named.at(name.endsWith('s') ? -1 : 0) ??
    findByFlag(name) ??
    settings.find(({path}) => isSameName(path.replace(/^.*\./, ''), name)) ??
    synonyms.map((ours) => findByFlag(toFlagName(ours))).find(Boolean)
  )
}

/** The path of the field that an unknown name in a file stands for. */
export const findField = (name: string, fields: Fields): string | undefined =>
  findSetting(name, fields)?.path

/** A hint for the unknown fields of a configuration, which are paths: `sources[0].filter`. */
export function suggestFields(paths: string[], fields: Fields): string | undefined {
  const found = paths.flatMap((path) => {
    const parents = path.replace(/\[\d+\]/g, '').split('.')
    const name = parents.pop() ?? ''
    const known = parents.reduce(getInnerFields, fields)
    const field = findField(name, known) ?? findSimilarWord(name, Object.keys(known))
    return field ? [`${field} for ${name}`] : []
  })
  return found.length > 0 ? `did you mean ${found.join(', ')}?` : undefined
}

function getInnerFields(fields: Fields, name: string): Fields {
  const kind = fields[name]?.kind
  if (typeof kind !== 'object') return {}
  if ('each' in kind) return kind.each
  return 'fields' in kind ? kind.fields : {}
}

/** The hint for an unknown flag of `add`, `edit` or `copy` that names a setting. */
export function explainSetting(name: string, command: Syntax): string | undefined {
  const [, topic, verb] = /^(stream|consumer|kv|object):(add|edit|copy)$/.exec(command.id) ?? []
  if (!topic) return undefined

  if (['name', 'rename', 'durable', 'durable_name'].some((other) => isSameName(other, name))) {
    return withUsage(
      command,
      `the name is an argument${verb === 'edit' ? ', and cannot be changed' : ''}`,
    )
  }
  if (command.id === 'consumer:edit' && (isSameName(name, 'pull') || name === 'push')) {
    return describeFixed('the choice of pull or push', topic)
  }

  const setting = findSetting(name, topic === 'consumer' ? CONSUMER_FIELDS : STREAM_FIELDS)
  if (!setting) return explainSibling(name, topic)

  const table = flagTable(command.flags ?? {})
  const flags = setting.flags.filter((flag) => table.has(`--${flag}`))
  if (flags.length === 0) return explainWithoutFlag(setting, topic, verb === 'edit')

  // The table can have the value too: `--storage memory`.
  const synonym = findSynonyms(FLAG_SYNONYMS, name).find((ours) => flags.includes(toFlagName(ours)))
  return `did you mean ${synonym ?? `--${flags.join(' or --')}`}?`
}

/** `storage` for `--storage memory`, and `deny-purge` for `--no-deny-purge`. */
const toFlagName = (synonym: string) => synonym.replace(/^--(no-)?| .*/g, '')

function explainSibling(name: string, topic: string): string | undefined {
  const other = topic === 'consumer' ? 'stream' : 'consumer'
  const [flag] =
    findSetting(name, other === 'stream' ? STREAM_FIELDS : CONSUMER_FIELDS)?.flags ?? []
  return flag && `that is a setting of ${other}s: nats ${other} add --${flag}`
}

function explainWithoutFlag({path}: Setting, topic: string, isEdit: boolean): string {
  const command = COMMANDS[`${topic} ${path}`]
  if (command) return `use: nats ${command}`
  if (isEdit && isAlwaysFixed(path, topic)) return describeFixed(path, topic)
  if (topic === 'kv' || topic === 'object') {
    return `${path} is a setting of streams, for which \`nats ${topic}\` has no flag`
  }
  return `this command has no flag for ${path}: set it in a file, and give that with --config`
}

/** Whether even the newest server refuses to replace one value with another. */
function isAlwaysFixed(field: string, topic: string): boolean {
  const kind = topic === 'consumer' ? 'consumer' : 'stream'
  return isFixed(kind, {field, old: 1, new: 2}, '999.0.0', {[field]: 2})
}

const describeFixed = (what: string, topic: string) =>
  `omit the flag: ${what} cannot be changed after \`nats ${topic} add\`; to use another value, create a new ${topic === 'kv' || topic === 'object' ? 'bucket' : topic}`
