// A body with a Protobuf schema has two values. The printed one is the JSON that the decoder has
// put into `message.data`. The inspected one, from `message.inspect`, also has the fields with
// their default value, and each field under all its names. A path gives the printed value where
// there is one, and otherwise the inspected value.
import {UsageError} from '#core/base/errors.ts'
import {parseJson} from '#core/base/json.ts'
import {ALL, followPath, type PathStep, parseJsonPath} from '#core/documents/json-path.ts'
import {suggestSimilar} from '#core/expression/suggest.ts'
import {
  findEntryType,
  findFieldType,
  hasKind,
  listFields,
  mayBe,
  type ValueType,
} from '#core/expression/types.ts'
import {isContainer, readField} from '#core/expression/values.ts'
import type {Message} from '#core/message/headers.ts'
import {findPrintedField} from './printed-fields.ts'

/**
 * Compiles the path of `{{Field "items[*].sku"}}` to a function that returns the values there, as
 * --decode prints them. It also finds fields that are not printed because they have their default
 * value.
 *
 * @param type of the bodies
 * @throws UsageError for an invalid path, or a field that the schema does not have
 */
export function compileField(path: string, type: ValueType): (message: Message) => unknown[] {
  const steps = parseJsonPath(path, '--format')
  checkPath(path, steps, type)
  const hasWildcard = steps.includes(ALL)

  return ({data, inspect}) => {
    const printed = parseBody(data)
    const found = printed === undefined ? [] : followPath(printed, steps)
    // Inspecting decodes the body again, so it is avoided. With a wildcard, other items than those
    // that were found may have the field with its default value.
    if (!inspect || (found.length > 0 && !hasWildcard)) return found
    return findValues(inspect(), printed, steps)
  }
}

function parseBody(data: Uint8Array): unknown {
  try {
    return parseJson(Buffer.from(data).toString(), 'brief')
  } catch {
    return undefined
  }
}

/** Follows a path through both values at once. `printed` is undefined where it lacks a field. */
function findValues(inspected: unknown, printed: unknown, [step, ...rest]: PathStep[]): unknown[] {
  if (step === undefined) {
    if (printed !== undefined) return [printed]
    return inspected === undefined ? [] : [inspected]
  }
  if (!isContainer(inspected)) return []

  const keys = step === ALL ? listPrintedKeys(printed) : [step]
  return keys.flatMap((key) =>
    findValues(readField(inspected, key), findPrintedField(inspected, printed, key), rest),
  )
}

/** The inspected object would have a field twice if it has two names. */
function listPrintedKeys(printed: unknown): (string | number)[] {
  if (Array.isArray(printed)) return [...printed.keys()]
  return isContainer(printed) ? Object.keys(printed) : []
}

/** @throws UsageError if no body of this type can have the path */
function checkPath(path: string, steps: PathStep[], body: ValueType): void {
  let type = body
  for (const step of steps) {
    // A wildcard also fits an unknown type. An index counts only where the type has a list.
    const selectsEntries =
      step === ALL
        ? mayBe(type, 'list', 'map', 'object')
        : typeof step === 'number' && hasKind(type, 'list')
    const name = step === ALL ? '*' : String(step)
    const next = selectsEntries ? findEntryType(type) : findFieldType(type, name)

    if (!next) {
      const hint = hasKind(type, 'list')
        ? `write [0].${name} or [*].${name}`
        : suggestSimilar(name, listFields(type))
      throw new UsageError(
        `--format: unknown field ${name} in {{Field ${JSON.stringify(path)}}}`,
        hint,
      )
    }

    type = next
  }
}
