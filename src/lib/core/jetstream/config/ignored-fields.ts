import {followsGoClient} from '#core/base/compat.ts'
import {isObject, type Json} from '#core/base/json.ts'
import {setKey} from '#core/base/objects.ts'
import type {FieldKind, Fields} from './fields.ts'

/** Fields that earlier servers had, and that their `info --json` printed. */
const RETIRED = ['template_owner']

/** JSON has no comments, so people write `_comment`, `$comment` or `// …`; editors read `$schema`. */
export const isCommentKey = (name: string): boolean => /^(_|\/\/|\$(comment|schema)$)/.test(name)

/**
 * Removes the keys of a file that are no settings. With NATS_COMPAT=go, all unknown fields are
 * removed.
 *
 * @returns `dropped` has the paths of the unknown fields that were removed
 */
export function dropIgnoredFields(file: Json, all: Fields): {config: Json; dropped: string[]} {
  const dropped: string[] = []

  const cleanValue = (value: unknown, kind: FieldKind, path: string): unknown => {
    if (typeof kind !== 'object') return value
    if ('fields' in kind && isObject(value)) return clean(value, kind.fields, `${path}.`)
    if ('each' in kind && Array.isArray(value)) {
      return value.map((item, i) => cleanValue(item, {fields: kind.each}, `${path}[${i}]`))
    }
    return value
  }

  const clean = (object: Json, fields: Fields, path: string): Json => {
    const kept: Json = {}
    for (const [written, value] of Object.entries(object)) {
      // Go reads the names in JSON without regard to case.
      const name = followsGoClient() ? written.toLowerCase() : written
      if (isCommentKey(name) || RETIRED.includes(name)) continue

      const field = Object.hasOwn(fields, name) ? fields[name] : undefined
      if (field) kept[name] = cleanValue(value, field.kind, path + name)
      else if (followsGoClient()) dropped.push(path + written)
      else setKey(kept, name, value)
    }
    return kept
  }

  return {config: clean(file, all, ''), dropped}
}
