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

const referenceKeys = ['creds', 'nkey', 'user_jwt', 'user_seed', 'cert', 'key', 'ca'] as const
export type ReferenceKey = (typeof referenceKeys)[number]

export const isReferenceKey = (key: string): key is ReferenceKey =>
  (referenceKeys as readonly string[]).includes(key)

/** Whether a setting may contain the secret itself. */
export const mayHoldSecret = (key: string): boolean => key === 'user_jwt' || key === 'user_seed'

const SEED = /^\s*S[UANCOX][A-Z2-7]{40,}\s*$/
const JWT = /^\s*eyJ[\w-]+\.[\w-]+\.[\w-]*\s*$/

/**
 * `embedded` is the secret itself; `nsc` and `op` are other programs; `OK` is an existing file or
 * variable.
 */
export type ReferenceState =
  {state: 'embedded' | 'nsc' | 'op' | 'OK'} | {state: 'ERROR'; reason: string}

/** Checks whether a location exists, without reading it. */
export function checkReference(key: ReferenceKey, value: string): ReferenceState {
  const isItself = mayHoldSecret(key) && (SEED.test(value) || JWT.test(value))
  if (value.startsWith('data:') || isItself) return {state: 'embedded'}

  const [, scheme] = value.match(/^(nsc|op|env):\/\//) ?? []
  if (scheme === 'nsc' || scheme === 'op') return {state: scheme}

  if (scheme === 'env') {
    const variable = value.slice('env://'.length)
    return process.env[variable]
      ? {state: 'OK'}
      : {state: 'ERROR', reason: `the variable ${variable} is not set`}
  }

  const reason = unreadable(value)
  if (!reason) return {state: 'OK'}

  const shown = shownLocation(value, mayHoldSecret(key))
  return {state: 'ERROR', reason: shown === MASK ? NOT_A_FILE : `${shown}: ${reason}`}
}

/** Makes relative paths absolute, so that the context works in every folder. */
export function withAbsolutePaths(settings: Partial<Context>): Partial<Context> {
  const resolved = {...settings}
  for (const key of [...referenceKeys, 'user', 'password', 'token'] as const) {
    const value = settings[key] ?? ''
    const path = /^file:\/\/[^~$]/.test(value) ? filePath(value) : undefined
    if (path && !isAbsolute(path)) {
      resolved[key] = `file://${resolve(path)}`.replace(/[%#?]/g, encodeURIComponent)
    }
  }
  for (const key of referenceKeys) {
    const value = settings[key]
    if (!value || /^(\w+:\/\/|data:)/.test(value) || /^[~$]/.test(value)) continue

    const mayBeItself = mayHoldSecret(key) || mayBeSecret(value)
    if (!isAbsolute(value) && (!mayBeItself || !unreadable(value))) resolved[key] = resolve(value)
  }
  return resolved
}

export function missingReferences(context: Context): string[] {
  return referenceKeys.flatMap((key) => {
    const found = context[key] ? checkReference(key, context[key]) : undefined
    return found?.state === 'ERROR' ? [`${key}: ${found.reason}`] : []
  })
}

function unreadable(value: string): string | undefined {
  try {
    const path = filePath(value)
    accessSync(path, constants.R_OK)
    return statSync(path).isFile() ? undefined : 'not a file'
  } catch (error) {
    return describeReadError(error)
  }
}
