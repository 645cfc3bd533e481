import {findSimilarWord} from '#core/base/flag-words.ts'
import schemas from './schemas.json' with {type: 'json'}

type Schema = {[keyword: string]: unknown}

/**
 * The schemas of messages by their types, and of shared parts by their names in TypeScript.
 * scripts/docs/schemas.ts generates them.
 */
const SCHEMAS: {[name: string]: Schema} = schemas

export const messageTypes: string[] = Object.keys(SCHEMAS).filter((name) =>
  name.startsWith('io.nats.'),
)

/** Finds a type by its full name or its last part, such as `stream_create_request`. */
export const findType = (name: string): string | undefined =>
  messageTypes.find((type) => type === name || type.endsWith(`.${name}`))

const lastPart = (type: string) => type.slice(type.lastIndexOf('.') + 1)

export function suggestType(name: string): string {
  const near = findSimilarWord(lastPart(name), messageTypes.map(lastPart))
  return near ? `did you mean ${findType(near)}?` : '`nats schema search` lists them'
}

/**
 * Returns a schema with all its references. Messages of servers may have unknown fields; requests
 * and configurations may not, because servers ignore such fields or reject the request.
 */
export function loadSchema(type: string): Schema {
  const schema = SCHEMAS[type]!
  const $defs: {[name: string]: Schema} = {}
  const include = (text: string) => {
    for (const [, name] of text.matchAll(/"#\/\$defs\/([^"]+)"/g)) {
      if (!name || Object.hasOwn($defs, name)) continue
      $defs[name] = SCHEMAS[name]!
      include(JSON.stringify(SCHEMAS[name]))
    }
  }

  include(JSON.stringify(schema))
  const $schema = 'https://json-schema.org/draft/2020-12/schema'
  const whole = {$schema, ...schema, ...(Object.keys($defs).length > 0 ? {$defs} : {})}
  if (!/_(request|configuration)$/.test(type)) return whole

  return JSON.parse(JSON.stringify(whole), (_, value: Schema | null) =>
    value?.properties && !value.additionalProperties
      ? {...value, additionalProperties: false}
      : value,
  )
}
