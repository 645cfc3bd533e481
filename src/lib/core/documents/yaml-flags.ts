import {UsageError} from '#core/base/errors.ts'
import {joinWithAnd, quote} from '#core/base/text.ts'
import type {YamlDocument, YamlEntry} from './yaml.ts'

/** The parts of a flag's declaration that are needed to read its value from a file. */
export type YamlFlag = {
  type: 'boolean' | 'option'
  aliases?: string[]
  multiple?: boolean
  options?: readonly string[]
  parse: (text: string, context: object, options: object) => Promise<unknown>
}

/**
 * Returns the value of a field that corresponds to a flag. If it is invalid, adds an error and
 * returns undefined.
 */
export async function readFlagValue(
  document: YamlDocument,
  field: YamlEntry,
  flag: YamlFlag,
): Promise<unknown> {
  const {key} = field
  if (flag.multiple) {
    const items = document.isList(field) ? document.items(field, key, '[a, b]') : [field]
    const values = await Promise.all(
      items.map((item) => readOneValue(document, {...field, ...item}, flag)),
    )
    return values.length > 0 && values.every((value) => value !== undefined) ? values : undefined
  }
  return readOneValue(document, field, flag)
}

async function readOneValue(
  document: YamlDocument,
  field: YamlEntry,
  flag: YamlFlag,
): Promise<unknown> {
  const {key, at} = field
  const text = document.text(field, key)
  if (text === undefined) return undefined

  if (flag.type === 'boolean') {
    if (/^(true|false)$/i.test(text)) return text.toLowerCase() === 'true'
    document.addFault(at, `${key} must be true or false, not ${quote(text)}`)
    return undefined
  }

  if (flag.options && !flag.options.includes(text)) {
    document.addFault(
      at,
      `${key}: ${quote(text)} is not valid; the choices are ${joinWithAnd(flag.options)}`,
    )
    return undefined
  }

  try {
    return await flag.parse(text, {}, {...flag, name: key})
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    document.addFault(at, describeForFields(error))
    return undefined
  }
}

/** The message and hint of an error about flags, for the fields of a file, which have no dashes. */
const describeForFields = ({detail, hint}: UsageError) =>
  [detail, hint]
    .filter(Boolean)
    .join('; ')
    .replaceAll(/(^|[\s(])--(?=[a-z])/g, '$1')

/**
 * Returns the result of `make`. If that throws a UsageError, as for fields that contradict each
 * other, adds a fault at the field that the error begins with, and returns undefined.
 *
 * @param fields by flag name
 * @param at the offset of the mapping, for an error that begins with no field
 */
export function catchFieldErrors<T>(
  document: YamlDocument,
  fields: Map<string, YamlEntry>,
  at: number,
  make: () => T,
): T | undefined {
  try {
    return make()
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    const blamedField = [...fields].find(([name]) =>
      new RegExp(`^(--)?${name}(?![\\w-])`).test(error.detail),
    )
    document.addFault(blamedField?.[1].at ?? at, describeForFields(error))
    return undefined
  }
}
