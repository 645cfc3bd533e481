import {resolve} from 'node:path'
import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import type {HeaderList} from '#core/message/headers.ts'
import {checkSubject} from '#core/message/subject.ts'

/** A value of `--schema`: `[SUBJECT][ HEADER: VALUE][=]FILE[:TYPE]`. */
export type SchemaFlag = {
  subject?: string
  /** Only messages with this header have the schema. */
  header?: {name: string; value: string}
  file: string
  /** The name of a type in the file. */
  type?: string
  /** The header whose value is the name of the type, for `FILE:{ce-type}`. */
  typeHeader?: string
}

/** A drive letter is part of the file. */
const SCHEMA = /^(?:([^=]*)=)?(.+?)(?::([A-Za-z_][\w.]*)|:\{([^\s:{}]+)\})?$/s
/** Subjects have no spaces, so `: ` can only be part of a header. */
const HEADER_SELECTOR = /^(?:(\S+) +)?([^\s:]+): +(\S.*)$/

/** @throws UsageError for an invalid subject or header */
export function parseSchemaFlag(text: string): SchemaFlag {
  const [, selector, file = '', type, typeHeader] = SCHEMA.exec(text) ?? []
  const flag = {file, type, typeHeader}
  if (selector === undefined) return flag

  const [, subject, name, value] = HEADER_SELECTOR.exec(selector) ?? [selector, selector]
  if (subject !== undefined && /\s/.test(subject)) {
    throw new UsageError(
      `--schema: ${quote(selector)} is neither a subject nor a header`,
      "write 'orders.>=FILE', 'ce-type: paid=FILE' or 'orders.> ce-type: paid=FILE'",
    )
  }
  if (subject !== undefined) checkSubject(subject, '--schema:', {wildcards: true})
  return {...flag, subject, header: name && value ? {name, value: value.trim()} : undefined}
}

/** Whether a schema is only for some messages. */
export const isSpecific = ({subject, header, typeHeader}: SchemaFlag): boolean =>
  Boolean(subject || header || typeHeader)

/** Makes the path of a flag absolute, so that a context works in every folder. */
export function resolveSchemaFlag(text: string): string {
  const {file} = parseSchemaFlag(text)
  const start = text.includes('=') ? text.indexOf('=') + 1 : 0
  const path = resolve(file)
  // Without a selector, the text before an equals sign would be read as one.
  const selector = text.slice(0, start) || (path.includes('=') ? '>=' : '')
  return selector + path + text.slice(start + file.length)
}

/** The first value of a header, whatever the case of its name. */
export function findHeader(headers: HeaderList = [], wanted: string): string | undefined {
  const lower = wanted.toLowerCase()
  return headers.find(([name]) => name.toLowerCase() === lower)?.[1].trim()
}
