import {isObject, toJson} from '#core/base/json.ts'
import {truncate} from '#core/base/text.ts'
import type {Claims} from './jwt/claims.ts'

const MAX_VALUE_LENGTH = 60

/** Values by their paths. nsc writes empty values that this program omits. */
function flatten(value: unknown, path: string, values = new Map<string, string>()) {
  if (isObject(value) || Array.isArray(value)) {
    for (const [key, inner] of Object.entries(value)) {
      flatten(inner, path ? `${path}.${key}` : key, values)
    }
  } else if (value) {
    values.set(path, toJson(value))
  }
  return values
}

const toValues = ({jti: _, iat: __, nats, ...claims}: Claims) => flatten({...claims, ...nats}, '')

/** `limits.conn: -1 → 10`, for each claim that differs. */
export function describeDifferences(before: Claims, after: Claims): string[] {
  const old = toValues(before)
  const current = toValues(after)
  const show = (value = 'none') => truncate(value, MAX_VALUE_LENGTH)
  return [...new Set([...old.keys(), ...current.keys()])]
    .filter((path) => old.get(path) !== current.get(path))
    .map((path) => `${path}: ${show(old.get(path))} → ${show(current.get(path))}`)
}
