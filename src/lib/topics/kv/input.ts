import {fstatSync} from 'node:fs'
import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {quoteForShell} from '#core/base/text.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {resolveFileBody} from '#core/message/body-notes.ts'
import {hasNoInput, isStdinPipe, openStdin, readBody} from '#core/message/stdin.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isInputTerminal} from '#core/output/terminal.ts'
import {checkNewKey, isStandardKey} from './entry.ts'
import {newestEntry} from './read.ts'

type Arguments = {key: string; value?: string}

const EMPTY_VALUE_ADVICE = "'' < /dev/null for an empty value"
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
 * @param options.onlyCreates the command replaces no value
 * @throws CliError if the input is larger than the server accepts; UsageError if stdin is probably
 *   not meant as the value
 */
export async function readValue(
  bucket: Bucket,
  args: Arguments,
  reporter: Reporter,
  {onlyCreates = false} = {},
) {
  if (isLiteral(args.value)) return Buffer.from(resolveFileBody(args.value, 'stdin'))

  if (args.value === '' && hasNoInput()) return Buffer.alloc(0)

  const isStrict = !followsGoClient()
  if (isStrict && args.value === '') refuseOpenInput()
  if (isInputTerminal()) reporter.inform('Reading the value from stdin: press Ctrl-D to finish')
  const input = await readBody(openStdin(), getServerInfo(bucket.api.connection).max_payload)
  if (input.length > 0) return input

  if (isStrict && !onlyCreates && isStdinPipe()) await refuseReplacing(bucket, args.key)
  const warning = describeEmptyInput(bucket, args)
  if (warning) reporter.warn(warning)
  return input
}

/** In a `while read` loop, an empty variable would make the command store the remaining lines. */
function refuseOpenInput(): void {
  if (!isStdinPipe() && fstatSync(0).size === 0) return
  throw new UsageError(
    'the value is empty, and stdin may have another one',
    `use - to read stdin, or ${EMPTY_VALUE_ADVICE}`,
  )
}

/** A pipe is also empty if the program that writes to it has failed. */
async function refuseReplacing(bucket: Bucket, key: string): Promise<void> {
  const hasNoValue = async (api: JetStreamApi) =>
    !(await newestEntry({...bucket, api}, key))?.value.length
  if (await bucket.api.ifPermitted(hasNoValue)) return
  throw new UsageError(
    `stdin is an empty pipe, so ${bucket.name} > ${key} was not changed`,
    `check the program before the pipe, or use ${EMPTY_VALUE_ADVICE}`,
  )
}

/** A warning about an empty stdin that is probably a mistake; undefined if it is not. */
function describeEmptyInput({name}: Bucket, {key, value}: Arguments) {
  // `'' < /dev/null` is the way to store an empty value. With NATS_COMPAT=go, /dev/null or a
  // terminal is enough.
  const isEmptyArgument = value === ''
  if ((isEmptyArgument || followsGoClient()) && fstatSync(0).isCharacterDevice()) return undefined

  // The program before the pipe may have failed, or the user typed KEY=VALUE.
  const pair = value === undefined ? KEY_EQUALS_VALUE.exec(key)?.slice(1) : undefined
  const hint = pair
    ? `key and value are separate arguments: ${pair.map(quoteForShell).join(' ')}`
    : `to avoid this warning, use ${EMPTY_VALUE_ADVICE}`
  return `stdin was empty, so the value for ${name} > ${key} is empty; ${hint}`
}
