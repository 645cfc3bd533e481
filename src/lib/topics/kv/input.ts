import {fstatSync} from 'node:fs'
import {followsGoClient} from '#core/base/compat.ts'
import {quoteForShell} from '#core/base/text.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {warnOfFileBody} from '#core/message/body-notes.ts'
import {openStdin, readBody} from '#core/message/stdin.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isInputTerminal} from '#core/output/terminal.ts'
import {checkNewKey, isStandardKey} from './entry.ts'
import {newestEntry} from './read.ts'

type Arguments = {key: string; value?: string}

const KEY_EQUALS_VALUE = /^([^=]+)=([^=].*)$/

/** @throws UsageError for a key like `user:42`, unless another client has stored it */
export async function checkWritableKey(bucket: Bucket, key: string): Promise<void> {
  if (isStandardKey(key)) return
  const entry = await bucket.api.ifPermitted((api) => newestEntry({...bucket, api}, key))
  // The key is not a standard one, so this throws.
  if (!entry) checkNewKey(key)
}

/** Whether the argument is the value itself. The Go client reads stdin for an empty one, too. */
export const isLiteral = (value: string | undefined): value is string =>
  Boolean(value) && value !== '-'

/**
 * Returns the value from the command line or from stdin.
 *
 * @throws CliError if the input is larger than the server accepts
 */
export async function readValue(bucket: Bucket, args: Arguments, reporter: Reporter) {
  warnOfFileBody(args.value, 'stdin', reporter)
  if (isLiteral(args.value)) return Buffer.from(args.value)

  if (isInputTerminal()) reporter.inform('Reading the value from stdin: press Ctrl-D to finish')
  const input = await readBody(openStdin(), getServerInfo(bucket.api.connection).max_payload)
  const warning = describeUnlikelyInput(bucket, args, input.length)
  if (warning) reporter.warn(warning)
  return input
}

/** A warning about a value from stdin that is probably a mistake; undefined if there is none. */
function describeUnlikelyInput({name}: Bucket, {key, value}: Arguments, size: number) {
  // `'' < /dev/null` is the way to store an empty value. With NATS_COMPAT=go, /dev/null or a
  // terminal is enough.
  const isEmptyArgument = value === ''
  if ((isEmptyArgument || followsGoClient()) && fstatSync(0).isCharacterDevice()) return undefined

  const emptyValueAdvice = "'' < /dev/null for an empty value"
  if (size > 0) {
    if (!isEmptyArgument || followsGoClient()) return undefined
    // In a `while read` loop, an empty variable makes the command store the remaining lines.
    return `the argument is empty, so the value for ${name} > ${key} was read from stdin (${counted(size, 'byte')}); use - for stdin, or ${emptyValueAdvice}`
  }

  // Stdin is empty: the program before the pipe may have failed, or the user typed KEY=VALUE.
  const pair = value === undefined ? KEY_EQUALS_VALUE.exec(key)?.slice(1) : undefined
  const hint = pair
    ? `key and value are separate arguments: ${pair.map(quoteForShell).join(' ')}`
    : `to avoid this warning, use ${emptyValueAdvice}`
  return `stdin was empty, so the value for ${name} > ${key} is empty; ${hint}`
}
