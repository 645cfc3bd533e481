import {MASK} from '#core/base/secrets.ts'
import {type Context, contextKeys} from '#core/connection/context-store/context.ts'
import {type SavedContext, selectedContextName} from '#core/connection/context-store/store.ts'
import {shownLocation} from '#core/connection/login/location.ts'
import {shownAddress} from '#core/connection/settings/shown-urls.ts'
import {acceptsInlineSecret, checkReference, isReferenceKey} from './references.ts'

export type ConnectionResult = {ok: true} | {ok: false; error: string; exitCode: number}

/** A context as JSON, without secrets: the keys of its file, and information for scripts. */
export type MaskedContext = {name: string} & Context & {
    path: string
    selected: boolean
    connection?: ConnectionResult
  }

export function maskedContext(
  {name, path, context}: SavedContext,
  connection?: ConnectionResult,
): MaskedContext {
  const masked = Object.fromEntries(
    contextKeys.map((key) => [key, maskedValue(key, context[key])]),
  ) as Context
  return {
    name,
    ...masked,
    path,
    selected: selectedContextName() === name,
    ...(connection && {connection}),
  }
}

export function maskedValue(key: keyof Context, value: Context[keyof Context]) {
  if (typeof value !== 'string' || value === '') return value
  if (key === 'token' || key === 'password') return MASK
  if (key === 'url' || key.endsWith('_proxy')) return shownAddress(key, value)
  if (key === 'nsc') return shownLocation(value)
  if (!isReferenceKey(key)) return value
  return checkReference(key, value).state === 'embedded'
    ? MASK
    : shownLocation(value, acceptsInlineSecret(key))
}
