// The arguments, flags and help texts that several kv commands share.
import {Args, durationNsFlag, mayBeEmpty} from '#core/flags/flags.ts'
import {checkKey, checkNewKey, checkPattern} from './entry.ts'

/**
 * Checks a key to be written. One like `user:42` passes, because `checkWritableKey` later accepts
 * it if it exists. For one that cannot be a subject, `checkNewKey` throws with the rules for keys.
 */
const checkPossibleKey = (key: string): string =>
  key.split('.').every((token) => /^[^\s*>]+$/.test(token)) ? checkKey(key) : checkNewKey(key)

/** An empty key passes here, so that it gets the error of all commands for empty arguments. */
const checkedKeyArg = (check: (key: string) => string, description: string) =>
  Args.string({
    required: true,
    description,
    parse: async (key) => (key.trim() === '' ? key : check(key)),
  })

export const newKeyArg = checkedKeyArg(checkNewKey, 'Key')
export const possibleKeyArg = checkedKeyArg(checkPossibleKey, 'Key')
export const keyArg = checkedKeyArg(checkKey, 'Key')
export const patternArg = checkedKeyArg(checkPattern, 'Key, or a pattern with wildcards')
export const patternsArg = Args.string({
  multiple: true,
  description: 'Only these keys (wildcards allowed)',
})

export const valueArg = Args.string({
  ...mayBeEmpty,
  description: "Value; read from stdin if missing or -. For an empty one, write '' < /dev/null",
})

/** @param what the start of the help text: `Let the marker expire` */
export const ttlFlag = (what: string) =>
  durationNsFlag({summary: `${what} after this time, in whole seconds`})

/** Help text of the commands that write a new value of an existing key. */
export const TTL_NOTE = 'A key that expires keeps its TTL, which starts again.'

/** The same for commands that have --ttl. */
export const RENEWAL_NOTE =
  'A TTL applies to a single value: pass --ttl each time to renew it. In a bucket with a history, --ttl is refused if an older value of the key would come back when the new one expires.'
