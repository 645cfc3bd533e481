/**
 * What is known about a value before an expression is evaluated. Types can be recursive, so fields
 * are functions.
 */
export type ValueType = (
  | {kind: 'any'}
  | {kind: 'nil'}
  | {kind: 'boolean'}
  /** A time is in RFC 3339, a duration like `1m30s`. */
  | {kind: 'text'; format?: Format}
  /** A duration is in nanoseconds. */
  | {kind: 'number'; format?: 'duration'}
  /**
   * The value is one of the names, or a number that has no name. With `isOpen`, the data can have
   * more names.
   */
  | {kind: 'enum'; names: string[]; isOpen?: boolean}
  | {kind: 'list'; item: ValueType}
  /** Any keys are possible. */
  | {kind: 'map'; value: ValueType}
  /**
   * Only these fields are possible. With `isOpen`, the data can have more, as that of newer servers
   * does.
   */
  | {kind: 'object'; fields: () => Map<string, ValueType>; isOpen?: boolean}
  | {kind: 'union'; options: ValueType[]}
) & {
  /** The value of a field that its object omits, as servers do with false, 0 and "". */
  fallback?: unknown
}

type Format = 'time' | 'duration'
type TypeKind = ValueType['kind']

export const ANY: ValueType = {kind: 'any'}
export const NIL: ValueType = {kind: 'nil'}
export const BOOLEAN: ValueType = {kind: 'boolean'}
export const TEXT: ValueType = {kind: 'text'}
export const NUMBER: ValueType = {kind: 'number'}
export const TIME: ValueType = {kind: 'text', format: 'time'}
export const DURATION: ValueType = {kind: 'number', format: 'duration'}

export const union = (...options: ValueType[]): ValueType => ({kind: 'union', options})

/** A text that often stands for a number, such as the value of a header. */
export const TEXT_OR_NUMBER = union(TEXT, NUMBER)

export function objectType(fields: {[name: string]: ValueType}, isOpen = false): ValueType {
  const byName = new Map(Object.entries(fields))
  return {kind: 'object', fields: () => byName, isOpen}
}

/** The types that a value can have if it is not nil. */
export function listUnionMembers(type: ValueType): ValueType[] {
  if (type.kind === 'union') return type.options.flatMap(listUnionMembers)
  return type.kind === 'nil' ? [] : [type]
}

/** Whether the type, or a member of its union, is of one of these kinds. */
export const hasKind = (type: ValueType, ...kinds: TypeKind[]): boolean =>
  listUnionMembers(type).some(({kind}) => kinds.includes(kind))

/** Whether a value can be of one of these kinds. Nil can stand for any. */
export const mayBe = (type: ValueType, ...kinds: TypeKind[]): boolean =>
  listUnionMembers(type).length === 0 || hasKind(type, 'any', ...kinds)

function isAlways(type: ValueType, test: (option: ValueType) => boolean): boolean {
  const options = listUnionMembers(type)
  return options.length > 0 && options.every(test)
}

/** Whether every value of the type, except nil, is of this kind. */
export const isOnly = (type: ValueType, kind: TypeKind): boolean =>
  isAlways(type, (option) => option.kind === kind)

/** Floating-point numbers can also be the names NaN and Infinity. */
export const isNumberType = (type: ValueType): boolean =>
  isAlways(
    type,
    (option) =>
      option.kind === 'number' || (option.kind === 'enum' && option.names.includes('NaN')),
  ) && hasKind(type, 'number')

export const hasFormat = (type: ValueType, format: Format): boolean =>
  isAlways(type, (option) => 'format' in option && option.format === format)

/** The type of the items of a list, or of the values of a map or object. */
export function findEntryType(type: ValueType): ValueType {
  const entries = listUnionMembers(type).flatMap((option) => {
    if (option.kind === 'list') return [option.item]
    if (option.kind === 'map') return [option.value]
    return option.kind === 'object' || option.kind === 'any' ? [ANY] : []
  })
  return union(...entries)
}

/** The type of a field; undefined if the type has no such field. */
export function findFieldType(type: ValueType, name: string): ValueType | undefined {
  const found = listUnionMembers(type).flatMap((option) => {
    if (option.kind === 'object') return option.fields().get(name) ?? []
    if (option.kind === 'map') return [option.value]
    return option.kind === 'any' ? [ANY] : []
  })
  return found.length > 1 ? union(...found) : found[0]
}

export function listFields(type: ValueType): string[] {
  const names = listUnionMembers(type).flatMap((option) =>
    option.kind === 'object' ? [...option.fields().keys()] : [],
  )
  return [...new Set(names)]
}

export const isOpen = (type: ValueType): boolean =>
  listUnionMembers(type).some((option) => 'isOpen' in option && option.isOpen)

const KIND_NAMES: {[kind in TypeKind]?: string} = {
  boolean: 'true or false',
  text: 'a string',
  number: 'a number',
  enum: 'a name',
  list: 'a list',
  map: 'an object',
  object: 'an object',
}

/** `a number`, for messages. Of several options it is the first. */
export function describeType(type: ValueType): string {
  const [option] = listUnionMembers(type)
  if (!option) return 'nil'
  if ('format' in option && option.format) return `a ${option.format}`
  return KIND_NAMES[option.kind] ?? 'a value'
}
