import type {Json} from '#core/base/json.ts'
import {convertFields, type FieldKind, type Fields, isZero} from './fields.ts'

// Settings of servers that are newer than this program.

const isUnknownValue = (value: unknown, kind: FieldKind): boolean =>
  typeof kind === 'object' &&
  'oneOf' in kind &&
  !isZero(value) &&
  !kind.oneOf.includes(value as string)

export const withoutUnknownFields = (config: Json, fields: Fields): Json =>
  convertFields(config, fields, (value, kind) => (kind ? value : undefined))

/** Removes unknown fields, and those with a value that is not one of the known choices. */
export const withoutUnknownSettings = (config: Json, fields: Fields): Json =>
  convertFields(config, fields, (value, kind) =>
    kind && !isUnknownValue(value, kind) ? value : undefined,
  )
