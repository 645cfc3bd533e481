import type {FieldShape} from '#core/expression/server-types.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import type {Fields} from '#core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {readTypes} from './read-types.ts'

type Schema = {
  $ref?: string
  type?: string | string[]
  anyOf?: Schema[]
  items?: Schema
  properties?: {[name: string]: Schema}
  additionalProperties?: Schema | boolean
}

/** The file and the name of each type that filters can use. */
const TYPES = {
  stream: ['core/jetstream/api/streams.ts', 'StreamInfo'],
  consumer: ['core/jetstream/api/consumers.ts', 'ConsumerInfo'],
  connection: ['topics/server/answers.ts', 'Connection'],
  server: ['core/system-api/answer.ts', 'ServerInfo'],
} as const

/** Tables with the kinds of configuration fields, by type. */
const TABLES: {[type: string]: Fields} = {
  StreamConfig: STREAM_FIELDS,
  ConsumerConfig: CONSUMER_FIELDS,
}

/** The units of fields that are in no table. */
const TIMES = /^(created|start|stop|last_active|last_activity|leader_since)$|(^|_)(ts|time)$/
const TEXT_DURATIONS = ['rtt', 'uptime', 'idle']
const NANOSECONDS = ['active', 'pause_remaining', 'inactive_threshold']

/**
 * Describes the fields of streams, consumers and connections, against which filters are checked.
 */
export function generate() {
  const {generator, sources} = readTypes(`lib/{${Object.values(TYPES).map(([file]) => file)}}`)

  const described = Object.entries(TYPES).map(([key, [, type]]) => {
    const definitions = generator.createSchema(type).definitions as {[type: string]: Schema}
    return [key, describeFields(definitions[type] ?? {}, definitions)]
  })
  return {result: Object.fromEntries(described), sources}
}

function describeFields(
  {properties = {}}: Schema,
  definitions: {[type: string]: Schema},
  table: Fields = {},
) {
  const shapes = Object.entries(properties).map(([name, schema]): [string, FieldShape] => {
    const kind = table[name]?.kind
    if (kind === 'time') return [name, 'time']
    if (kind === 'duration') return [name, 'nanoseconds']
    if (kind === 'durations') return [name, {items: 'nanoseconds'}]
    if (typeof kind === 'object' && 'oneOf' in kind) return [name, {names: [...kind.oneOf]}]
    return [name, describe(name, schema, definitions)]
  })
  return Object.fromEntries(shapes)
}

function describe(
  name: string,
  schema: Schema,
  definitions: {[type: string]: Schema},
  table?: Fields,
): FieldShape {
  const referred = schema.$ref?.replace('#/definitions/', '')
  if (referred) return describe(name, definitions[referred] ?? {}, definitions, TABLES[referred])

  const [option] = schema.anyOf ?? []
  if (option) return describe(name, option, definitions)

  const {items, properties, additionalProperties} = schema
  if (items) return {items: describe('', items, definitions)}
  if (properties) return {fields: describeFields(schema, definitions, table)}
  if (typeof additionalProperties === 'object') {
    return {values: describe('', additionalProperties, definitions)}
  }

  const [type] = [schema.type].flat()
  if (type === 'boolean') return 'boolean'
  if (type === 'number' || type === 'integer') {
    return NANOSECONDS.includes(name) ? 'nanoseconds' : 'number'
  }
  if (type !== 'string') {
    throw new TypeError(`filters have no type for the field ${name}: ${JSON.stringify(schema)}`)
  }
  if (TIMES.test(name)) return 'time'
  return TEXT_DURATIONS.includes(name) ? 'duration' : 'text'
}
