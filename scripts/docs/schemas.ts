import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import type {FieldKind, Fields} from '#core/jetstream/config/fields.ts'
import {SOURCE_FIELDS, STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import type {About} from '#core/jetstream/config/yaml.ts'
import {aboutField as aboutConsumer} from '#topics/consumer/config/flags.ts'
import {aboutField as aboutStream} from '#topics/stream/config/flags.ts'
import {readTypes} from './read-types.ts'

type Schema = {[keyword: string]: unknown} & {
  properties?: {[name: string]: Schema}
  required?: string[]
}
type Schemas = {[name: string]: Schema}

/** Types whose definition is clearer in place. */
const SCALARS = ['Integer', 'Nanoseconds', 'Time']

/** Tables with the allowed values and descriptions of configuration fields, by type. */
const FACTS: {[type: string]: [Fields, About]} = {
  StreamConfig: [STREAM_FIELDS, aboutStream],
  StreamCreateRequest: [STREAM_FIELDS, aboutStream],
  StreamUpdateRequest: [STREAM_FIELDS, aboutStream],
  StreamSource: [SOURCE_FIELDS, aboutStream],
  ConsumerConfig: [CONSUMER_FIELDS, aboutConsumer],
}

/**
 * Creates JSON Schemas (draft 2020-12) from the types in src/api-types/ and src/lib/topics/events/.
 * Messages are named by their type, shared definitions by their TypeScript name.
 */
export function generate() {
  const {generator, sources} = readTypes('{api-types/*,lib/topics/events/*types}.ts', {
    additionalProperties: true,
  })

  const types = generator.createSchema('*').definitions as Schemas
  types.Integer = {type: 'integer'}
  types.Time = {type: 'string', format: 'date-time'}
  for (const [type, [fields, about]] of Object.entries(FACTS)) refine(types[type]!, fields, about)

  const names = new Map(
    Object.entries(types).map(([type, schema]) => [type, messageType(schema) ?? type]),
  )

  // Instantiated generic types contain the complete definition.
  const whole = Object.entries(types).filter(([type]) => !type.includes('<'))
  const schemas = whole.map(([type, schema]): [string, Schema] => {
    const name = names.get(type)!
    const {description, ...rest} = translate(schema, types, names) as Schema
    return [
      name,
      isMessage(name) ? withFailure({title: name, description, ...rest}) : {description, ...rest},
    ]
  })

  const text = JSON.stringify(schemas)
  const used = schemas.filter(([name]) => isMessage(name) || text.includes(`"#/$defs/${name}"`))
  return {result: Object.fromEntries(used.sort(([a], [b]) => (a < b ? -1 : 1))), sources}
}

const isMessage = (name: string) => name.startsWith('io.nats.')

const messageType = ({properties, title}: Schema) =>
  (properties?.type?.const ?? title) as string | undefined

/**
 * Adds descriptions, values and bounds.
 *
 * @throws TypeError for a field that the type does not have
 */
function refine(schema: Schema, fields: Fields, about: About): void {
  for (const [name, field] of Object.entries(fields)) {
    const description = field.about ?? about(field)
    const inUnits =
      field.kind === 'duration' || field.kind === 'durations' ? withUnit(description) : description
    Object.assign(
      schema.properties![name]!,
      boundsOf(field.kind),
      inUnits ? {description: inUnits} : {},
    )
  }
}

const withUnit = (description?: unknown) =>
  description ? `${description}, in nanoseconds` : 'In nanoseconds'

function boundsOf(kind: FieldKind): Schema {
  if (kind === 'time') return {format: 'date-time'}
  if (kind === 'duration') return {minimum: 0}
  if (typeof kind === 'string') return {}
  if ('oneOf' in kind) return {enum: kind.oneOf}
  if (!('least' in kind)) return {}

  const {least, most} = kind
  // JSON numbers cannot represent the bounds of 64-bit integers exactly.
  return {minimum: Number(least), ...(Number.isSafeInteger(most) ? {maximum: most} : {})}
}

/** Converts the generator's output from draft 7 to 2020-12, and names the messages. */
function translate(value: unknown, types: Schemas, names: Map<string, string>): unknown {
  if (Array.isArray(value)) return value.map((item) => translate(item, types, names))
  if (typeof value !== 'object' || value === null) return value

  const {$ref, ...rest} = value as Schema
  const type = String($ref).replace('#/definitions/', '')
  if (type === 'Nanoseconds') {
    return {...types.Integer, ...rest, description: withUnit(rest.description)}
  }
  if (SCALARS.includes(type)) return {...types[type], ...rest}

  const members = Object.entries(orNull(rest)).map(([key, member]) => [
    key,
    translate(member, types, names),
  ])

  // Every object may have additional properties, because newer servers add some.
  const kept = members.filter(
    ([key, member]) => key !== 'additionalProperties' || Object.keys(member as object).length > 0,
  )
  return {...($ref ? {$ref: `#/$defs/${names.get(type)}`} : {}), ...Object.fromEntries(kept)}
}

/** Merges a choice between a type and null: `{type: ['array', 'null'], …}`. */
function orNull({anyOf, ...rest}: Schema): Schema {
  if (!Array.isArray(anyOf)) return rest
  const [one, other] = anyOf as Schema[]
  return one?.type && other?.type === 'null'
    ? {...one, type: [one.type, 'null'], ...rest}
    : {anyOf, ...rest}
}

/** A response of the JetStream API has a type, and either the result or an error. */
function withFailure(schema: Schema): Schema {
  const {title, description, properties, required = [], ...rest} = schema
  if (!/\.api\.v1\..*_response$/.test(String(title))) return schema

  const {type, ...result} = properties!
  return {
    title,
    description,
    type: 'object',
    ...(type ? {properties: {type}, required: ['type']} : {}),
    if: {required: ['error']},
    // biome-ignore lint/suspicious/noThenProperty: it is a keyword of JSON Schema
    then: {$ref: '#/$defs/ApiFailure'},
    else: {...rest, properties: result, required: required.filter((field) => field !== 'type')},
  }
}
