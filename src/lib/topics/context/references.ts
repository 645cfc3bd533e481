// A reference is a setting of a context that says where a secret or a certificate is. Its value is
// a location: a path, file://…, env://NAME, op://… (1Password), nsc://…, or a data: URL with
// the content. The JWT and the seed can also be inline, which means that the value is the secret.

import {accessSync, constants, statSync} from 'node:fs'
import {isAbsolute, resolve} from 'node:path'
import {MASK, mayBeSecret} from '#core/base/secrets.ts'
import type {Context} from '#core/connection/context-store/context.ts'
import {
  describeReadError,
  filePath,
  NOT_A_FILE,
  shownLocation,
} from '#core/connection/login/location.ts'
import {listSettings, SETTINGS} from '#core/connection/settings/table.ts'

const referenceKeys = listSettings('location').map((name) => SETTINGS[name].key)
export type ReferenceKey = (typeof referenceKeys)[number]

export const isReferenceKey = (key: string): key is ReferenceKey =>
  (referenceKeys as readonly string[]).includes(key)

export const acceptsInlineSecret = (key: string): boolean =>
  key === 'user_jwt' || key === 'user_seed'

const SEED = /^\s*S[UANCOX][A-Z2-7]{40,}\s*$/
const JWT = /^\s*eyJ[\w-]+\.[\w-]+\.[\w-]*\s*$/
const URL_PREFIX = /^(\w+:\/\/|data:)/
/** The home folder or a variable, which is expanded each time the file is read. */
const EXPANDED_PREFIX = /^[~$]/

/**
 * `embedded` is the secret itself; `nsc` and `op` are other programs; `OK` is an existing file or
 * variable.
 */
export type ReferenceState =
  {state: 'embedded' | 'nsc' | 'op' | 'OK'} | {state: 'ERROR'; reason: string}

/** Checks whether a location exists, without reading it. */
export function checkReference(key: ReferenceKey, value: string): ReferenceState {
  const isInlineSecret = acceptsInlineSecret(key) && (SEED.test(value) || JWT.test(value))
  if (value.startsWith('data:') || isInlineSecret) return {state: 'embedded'}

  const [, scheme] = value.match(/^(nsc|op|env):\/\//) ?? []
  if (scheme === 'nsc' || scheme === 'op') return {state: scheme}

  if (scheme === 'env') {
    const variable = value.slice('env://'.length)
    return process.env[variable]
      ? {state: 'OK'}
      : {state: 'ERROR', reason: `the variable ${variable} is not set`}
  }

  const reason = explainUnreadable(value)
  if (!reason) return {state: 'OK'}

  const shown = shownLocation(value, acceptsInlineSecret(key))
  // A value that looks like a secret is masked, and was probably not meant as a path.
  return {state: 'ERROR', reason: shown === MASK ? NOT_A_FILE : `${shown}: ${reason}`}
}

/** Makes relative paths absolute, so that the context works in every folder. */
export function withAbsolutePaths(settings: Partial<Context>): Partial<Context> {
  const resolved = {...settings}
  // First the file:// URLs, which user, password and token can be too. Like plain paths, they are
  // kept if they begin with `~` or `$`.
  for (const key of listSettings('location', 'text').map((name) => SETTINGS[name].key)) {
    const value = settings[key] ?? ''
    const path = /^file:\/\/[^~$]/.test(value) ? filePath(value) : undefined
    if (path && !isAbsolute(path)) {
      // These three characters have a meaning in URLs.
      resolved[key] = `file://${resolve(path)}`.replace(/[%#?]/g, encodeURIComponent)
    }
  }

  // Then the plain paths.
  for (const key of referenceKeys) {
    const value = settings[key]
    if (!value || URL_PREFIX.test(value) || EXPANDED_PREFIX.test(value) || isAbsolute(value)) {
      continue
    }

    // A secret must not be turned into a path, so a value that may be one has to name a file.
    const mayBeInlineSecret = acceptsInlineSecret(key) || mayBeSecret(value)
    const isPath = !mayBeInlineSecret || explainUnreadable(value) === undefined
    if (isPath) resolved[key] = resolve(value)
  }
  return resolved
}

export function describeMissingReferences(context: Context): string[] {
  return referenceKeys.flatMap((key) => {
    const found = context[key] ? checkReference(key, context[key]) : undefined
    return found?.state === 'ERROR' ? [`${key}: ${found.reason}`] : []
  })
}

/** Why a file cannot be read; undefined if it can. */
function explainUnreadable(value: string): string | undefined {
  try {
    const path = filePath(value)
    accessSync(path, constants.R_OK)
    return statSync(path).isFile() ? undefined : 'not a file'
  } catch (error) {
    return describeReadError(error)
  }
}
