import {isMap, LineCounter, stringify} from 'yaml'
import {UsageError} from '#core/base/errors.ts'
import {isInteger, toInteger} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {knowsField} from '#core/base/server-versions.ts'
import {formatNanoseconds} from '#core/base/units.ts'
import {parseYaml} from '#core/documents/yaml.ts'
import {
  convertFields,
  type Field,
  type FieldKind,
  type Fields,
  isZero,
  toApiValues,
  unsetValue,
} from './fields.ts'

/** Describes a field, for the comment above it. */
export type About = (field: Field) => string | undefined

/**
 * Renders a configuration for an editor: all fields that the server has, also unset ones, with
 * comments.
 */
export function configToYaml(
  config: Json,
  fields: Fields,
  {server, about}: {server: string; about: About},
): string {
  const isSupported = (field: Field) => knowsField(server, field)
  const known = Object.entries(fields).filter(
    ([name, field]) => isSupported(field) || name in config,
  )

  const values = convertFields(
    Object.fromEntries(
      known.map(([name, field]) => [name, config[name] ?? unsetValue(field, config)]),
    ),
    fields,
    toText,
  )

  const parts = known.map(([name, field]) => {
    const comment = [field.about ?? about(field), describeValues(field)].filter(Boolean).join('. ')
    return `# ${comment}\n${render({[name]: values[name]})}`
  })
  const others = Object.entries(config).filter(([name]) => !(name in fields))

  if (others.length > 0) {
    parts.push(
      `# Fields of this server that are not known here\n${render(Object.fromEntries(others))}`,
    )
  }

  return parts.join('\n')
}

const render = (value: Json) => stringify(value, {lineWidth: 0})

function describeValues({kind, unset}: Field): string | undefined {
  if (kind === 'time') return 'A time such as 2026-01-02T03:04:05Z; without a zone it is local'
  if (unset === -1) return '-1 for no limit'
  if (typeof kind === 'string') return undefined
  if ('oneOf' in kind) return `One of ${kind.oneOf.join(', ')}`
  if ('fields' in kind) return `Fields: ${Object.keys(kind.fields).join(', ')}`
  return 'each' in kind ? `A list of: ${Object.keys(kind.each).join(', ')}` : undefined
}

const EMPTY = {
  name: '',
  text: '',
  time: '',
  flag: false,
  duration: 0,
  durations: [],
  texts: [],
  notes: {},
}

/** Adds units to durations, and replaces an unset value with an empty one of its kind. */
function toText(value: unknown, kind: FieldKind | undefined): unknown {
  if (kind === undefined) return value
  const shown = isZero(value) ? emptyValue(kind) : value
  const withUnit = (duration: unknown) =>
    isInteger(duration) ? formatNanoseconds(duration) : duration
  if (kind === 'duration') return withUnit(shown)
  return kind === 'durations' && Array.isArray(shown) ? shown.map(withUnit) : shown
}

export function emptyValue(kind: FieldKind): unknown {
  if (typeof kind === 'string') return EMPTY[kind]
  if ('fields' in kind) return {}
  if ('each' in kind) return []
  return 'oneOf' in kind ? '' : 0
}

/**
 * Reads an edited configuration, without empty fields. Whole numbers stay exact.
 *
 * @throws UsageError with the line of an error
 */
export function configFromYaml(text: string, fields: Fields): Json {
  const lines = new LineCounter()
  const document = parseYaml(text, {intAsBigInt: true, lineCounter: lines, prettyErrors: false})
  const [error] = document.errors
  if (error) {
    throw new UsageError(`line ${lines.linePos(error.pos[0]).line}: not YAML: ${error.message}`)
  }
  if (document.contents !== null && !isMap(document.contents)) {
    throw new UsageError('fields must have the form NAME: VALUE')
  }

  const reviver = (_: unknown, value: unknown) =>
    typeof value === 'bigint' ? toInteger(value) : value
  const config = toApiValues((document.toJS({reviver}) ?? {}) as Json, fields)
  return Object.fromEntries(Object.entries(config).filter(([, value]) => !isZero(value)))
}
