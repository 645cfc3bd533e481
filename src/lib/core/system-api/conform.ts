import type {Integer} from '#core/base/integers.ts'
import {isObject} from '#core/base/json.ts'
import {copyObject, toObject} from '#core/base/objects.ts'

/**
 * Converts data of a server to the type of a model: fields that are missing, null or of another
 * type get the model's value, and unknown fields are kept. The model of an array is
 * `[model of each entry]`.
 */
export function fitToModel<T>(value: unknown, model: T): T {
  if (Array.isArray(model)) {
    return (Array.isArray(value) ? value.map((entry) => fitToModel(entry, model[0])) : []) as T
  }

  if (isObject(model)) {
    const whole = isObject(value) ? copyObject(value) : {}
    for (const field in model) whole[field] = fitToModel(whole[field], model[field] as unknown)
    return whole as T
  }

  if (typeof value === typeof model) return value as T
  if (typeof model === 'number' && typeof value === 'bigint') return value as T
  if (typeof model === 'string' && (typeof value === 'number' || typeof value === 'bigint')) {
    return String(value) as T
  }

  return model
}

/** Like `fitToModel`, for each value of an object that has names as keys. */
export function fitEachToModel<T>(value: unknown, model: T): {[name: string]: T} {
  if (!isObject(value)) return {}
  return toObject(Object.entries(value).map(([name, entry]) => [name, fitToModel(entry, model)]))
}

/** Like `fitToModel`, without unknown fields. */
export function pickModelFields<T extends object>(value: unknown, model: T): T {
  const whole = fitToModel(value, model)
  return Object.fromEntries(
    Object.keys(model).map((field) => [field, whole[field as keyof T]]),
  ) as T
}

/** The part of a model with integers. */
export const integerFields = <Name extends string>(...names: Name[]) =>
  Object.fromEntries(names.map((name) => [name, 0])) as Record<Name, Integer>

/** The part of a model with texts. */
export const textFields = <Name extends string>(...names: Name[]) =>
  Object.fromEntries(names.map((name) => [name, ''])) as Record<Name, string>
