import {UsageError} from '#core/base/errors.ts'
import {parsePlainJson} from '#core/base/json.ts'

export const ALL = Symbol('all members')
/** A member, an element, or all of them. */
export type PathStep = string | number | typeof ALL

/** `.name`, `[3]`, `[-1]`, `["any name"]`, `.*` or `[*]`. */
const STEP =
  /\.?\*|\.?\[\*\]|\.?\[(-?\d+)\]|\.?\[("(?:[^"\\\u0000-\u001f]|\\["\\/bfnrt]|\\u[\dA-Fa-f]{4})*")\]|\.([^.[\]*"\s]+)/gy

function toStep([, index, quoted, name]: RegExpMatchArray): PathStep {
  if (index !== undefined) return Number(index)
  if (quoted !== undefined) return parsePlainJson(quoted) as string
  return name ?? ALL
}

/**
 * Compiles a path into a JSON document, such as `.order.items[0].sku`, `.items[*].price` or
 * `["odd name"].x`, to a function that returns the values there. `[-1]` is the last element. A
 * leading `$` is allowed, and the first dot is optional.
 *
 * @throws UsageError for an invalid path
 */
export function compileJsonPath(path: string): (document: unknown) => unknown[] {
  const steps = parseJsonPath(path, '--json-path')
  return (document) => followPath(document, steps)
}

export const followPath = (document: unknown, steps: PathStep[]): unknown[] =>
  steps.reduce<unknown[]>((found, step) => found.flatMap((value) => enter(value, step)), [document])

/** @throws UsageError for an invalid path */
export function parseJsonPath(path: string, where: string): PathStep[] {
  const rest = path.replace(/^\$/, '').replace(/^\.$/, '')
  const text = /^[.[]|^$/.test(rest) ? rest : `.${rest}`
  const pieces = [...text.matchAll(STEP)]
  const end = pieces.reduce((length, [piece]) => length + piece.length, 0)
  if (end < text.length) {
    throw new UsageError(
      `${where}: ${JSON.stringify(path)} is not a valid path, at ${JSON.stringify(text.slice(end))}`,
      'valid paths: .order.items[0].sku, .items[*].price, ["odd name"].x',
    )
  }

  return pieces.map(toStep)
}

function enter(value: unknown, step: PathStep): unknown[] {
  if (typeof value !== 'object' || value === null) return []
  if (step === ALL) return Object.values(value)
  if (Array.isArray(value)) {
    const element = typeof step === 'number' ? value.at(step) : undefined
    return element === undefined ? [] : [element]
  }
  return Object.hasOwn(value, step) ? [(value as Record<string, unknown>)[step]] : []
}
