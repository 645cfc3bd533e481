// Finds a setting by any of its names: the field, or the flag of a stream, consumer or bucket.
// `isSameName` ignores case, separators and plurals. A synonym is what to type for a word of
// another program: a flag, perhaps with its value (`--storage memory`), or an argument in capitals.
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

/** Lists nested fields too. An object such as `placement` gets the flags of all its fields. */
function listSettings(fields: Fields, parent = ''): Setting[] {
  return Object.entries(fields).flatMap(([name, {kind, flag}]) => {
    const path = parent + name
    const hasFields = !flag && typeof kind === 'object' && 'fields' in kind
    const inner = hasFields ? listSettings(kind.fields, `${path}.`) : []
    const flags = flag ? [flag] : (INDIRECT_FLAGS[path] ?? inner.flatMap(({flags}) => flags))
    // A bucket is a stream, and has its own flags for some of the top-level fields.
    const bucketFlag = fields === STREAM_FIELDS ? BUCKET_FIELDS[name]?.flag : undefined
    return [...inner, {path, flags: [...new Set(flags.concat(bucketFlag ?? []))]}]
  })
}

function findSetting(name: string, fields: Fields): Setting | undefined {
  const settings = listSettings(fields)
  // --marker-ttl also sets allow_msg_ttl, but its value is that of subject_delete_marker_ttl.
  const findByFlag = (wanted: string) => {
    const found = settings.filter(({flags}) => flags.some((flag) => isSameName(flag, wanted)))
    return found.find(({path}) => path !== 'allow_msg_ttl') ?? found[0]
  }
  const synonyms = findSynonyms(FLAG_SYNONYMS, name).filter((synonym) => synonym.startsWith('--'))
  // Both filter_subject and filter_subjects can match. The plural is the later one in the table.
  const named = settings.filter(({path}) => isSameName(path, name))
  // The name can be a path, a flag, the last part of a path, or the synonym of a flag.
  return (
    named.at(name.endsWith('s') ? -1 : 0) ??
    findByFlag(name) ??
    settings.find(({path}) => isSameName(path.replace(/^.*\./, ''), name)) ??
    synonyms.map((synonym) => findByFlag(toFlagName(synonym))).find(Boolean)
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
  if (!setting) return explainSettingOfOtherKind(name, topic)

  const commandFlags = flagTable(command.flags ?? {})
  const flags = setting.flags.filter((flag) => commandFlags.has(`--${flag}`))
  if (flags.length === 0) return explainWithoutFlag(setting, topic, verb === 'edit')

  // A synonym is the better hint, because it can include the value.
  const synonym = findSynonyms(FLAG_SYNONYMS, name).find((entry) =>
    flags.includes(toFlagName(entry)),
  )
  return `did you mean ${synonym ?? `--${flags.join(' or --')}`}?`
}

/** `storage` for `--storage memory`, and `deny-purge` for `--no-deny-purge`. */
const toFlagName = (synonym: string) => synonym.replace(/^--(no-)?| .*/g, '')

/** For a setting of consumers that was given to a stream or bucket, or the other way round. */
function explainSettingOfOtherKind(name: string, topic: string): string | undefined {
  const other = topic === 'consumer' ? 'stream' : 'consumer'
  const [flag] =
    findSetting(name, other === 'stream' ? STREAM_FIELDS : CONSUMER_FIELDS)?.flags ?? []
  return flag && `that is a setting of ${other}s: nats ${other} add --${flag}`
}

function explainWithoutFlag({path}: Setting, topic: string, isEdit: boolean): string {
  const command = COMMANDS[`${topic} ${path}`]
  if (command) return `use: nats ${command}`
  if (isEdit && topic === 'consumer' && /^(deliver_policy|opt_start_)/.test(path)) {
    return 'the start cannot be changed, but `nats consumer reset` moves a consumer to another position; before nats-server 2.14, create a new consumer'
  }
  if (isEdit && isAlwaysFixed(path, topic)) return describeFixed(path, topic)
  if (topic === 'kv' || topic === 'object') {
    return `${path} is a setting of streams, for which \`nats ${topic}\` has no flag`
  }
  return `this command has no flag for ${path}: set it in a file, and give that with --config`
}

/** Whether even the newest server refuses to replace one value with another. */
function isAlwaysFixed(field: string, topic: string): boolean {
  const kind = topic === 'consumer' ? 'consumer' : 'stream'
  // The values 1 and 2 stand for any change, and the version for any future server.
  return isFixed(kind, {field, old: 1, new: 2}, '999.0.0', {[field]: 2})
}

const describeFixed = (what: string, topic: string) =>
  `omit the flag: ${what} cannot be changed after \`nats ${topic} add\`; to use another value, create a new ${topic === 'kv' || topic === 'object' ? 'bucket' : topic}`
