import {CliError} from '#core/base/errors.ts'
import {isObject, parseJsonWith} from '#core/base/json.ts'
import {MASK} from '#core/base/secrets.ts'
import {quote, truncate} from '#core/base/text.ts'
import {parseMilliseconds, parseTime} from '#core/base/units.ts'
import {OUTPUT_LEFT_OPEN, runProgram} from '#core/message/program.ts'
import {goDuration} from '#core/output/human.ts'
import {applyPermissionFlags} from '../account/user-limits.ts'
import type {Permissions} from '../jwt/claims.ts'
import type {CalloutRequest} from './response.ts'

/** What a client is admitted with. `expires` is in seconds since 1970. */
export type Grant = {account?: string; name?: string; permissions?: Permissions; expires?: number}

const MAX_REASON_LENGTH = 200

/**
 * Lets a program decide about a client. It gets the request on stdin, as a line of JSON.
 *
 * @throws CliError with the reason for a refusal
 */
export async function askProgram(
  argv: string[],
  request: CalloutRequest,
  timeoutMs: number,
): Promise<Grant> {
  const signal = AbortSignal.timeout(timeoutMs)
  const input = Buffer.from(`${JSON.stringify(request)}\n`)
  const {stdout, stderr, failure} = await runProgram(argv, input, {signal, keepsStderr: true})
  if (failure === OUTPUT_LEFT_OPEN) {
    throw new CliError(`the command took more than ${goDuration(timeoutMs)}: ${failure}`)
  }
  if (signal.aborted) throw new CliError(`the command took more than ${goDuration(timeoutMs)}`)
  if (!failure) return readGrant(stdout.toString())

  const {pass, auth_token: token} = request.connect_opts ?? {}
  const secrets = [pass, token].filter(Boolean).map(String)
  // Secrets are masked before the text is cut, because they can contain line breaks.
  const masked = secrets.reduce((text, secret) => text.replaceAll(secret, MASK), stderr.toString())
  const [line = ''] = masked.trim().split('\n')
  throw new CliError(truncate(line.trim(), MAX_REASON_LENGTH) || failure)
}

const invalid = (problem: string) =>
  new CliError(`the output of the command is invalid: ${problem}`)

/**
 * No output and `true` give an empty grant. Other output must be one JSON object: jq, for example,
 * prints `null` or `false` for an unknown user, and exits with 0.
 */
export function readGrant(output: string): Grant {
  const text = output.trim()
  if (text === '' || text === 'true') return {}
  if (text === 'false' || text === 'null') throw new CliError(`the command printed ${text}`)

  const json = readJson(text)
  const {account, name, permissions, expiry} = readFields(json, 'it', [
    'account',
    'name',
    'permissions',
    'expiry',
  ])
  return {
    account: readText(account, 'account'),
    name: readText(name, 'name'),
    permissions: permissions === undefined ? undefined : readPermissions(permissions),
    expires: readExpiry(readText(expiry, 'expiry')),
  }
}

/** Errors do not quote the text, which may contain the password. */
function readJson(text: string): unknown {
  let isAmbiguous = false
  const onRepeatedKey = () => {
    isAmbiguous = true
  }

  try {
    const value = parseJsonWith(text, {parseNumber: Number, onRepeatedKey})
    if (!isAmbiguous) return value
  } catch {
    throw invalid('it must be true or a single JSON object')
  }
  throw invalid('a field is given twice')
}

function readFields(value: unknown, what: string, known: string[]) {
  if (!isObject(value)) throw invalid(`${what} must be a single JSON object`)
  if (Object.keys(value).every((key) => known.includes(key))) return value
  throw invalid(`${what} may only have the fields ${known.join(', ')}`)
}

function readText(value: unknown, field: string): string | undefined {
  if (value === undefined || (typeof value === 'string' && value !== '')) return value
  throw invalid(`${field} must be a non-empty string`)
}

function readExpiry(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const duration = parseMilliseconds(text)
  const time = duration === undefined ? parseTime(text)?.getTime() : Date.now() + duration
  if (time !== undefined && time > Date.now()) return Math.ceil(time / 1000)
  throw invalid('expiry must be a duration, such as "1h", or a time in the future')
}

function readPermissions(value: unknown): Permissions {
  const {pub, sub, resp = false} = readFields(value, 'permissions', ['pub', 'sub', 'resp'])
  if (typeof resp !== 'boolean') throw invalid('resp must be true or false')
  const publish = readRules(pub, 'pub')
  const subscribe = readRules(sub, 'sub')

  const permissions: Permissions = {}
  applyPermissionFlags(permissions, {
    'pub-allow': publish.allow,
    'pub-deny': publish.deny,
    'sub-allow': subscribe.allow,
    'sub-deny': subscribe.deny,
    'allow-pub-response': resp,
  })
  return permissions
}

function readRules(value: unknown = {}, field = ''): {allow?: string[]; deny?: string[]} {
  const rules = readFields(value, field, ['allow', 'deny'])
  const isList = (list: unknown) =>
    Array.isArray(list) && list.every((subject) => typeof subject === 'string')
  if (!Object.values(rules).every(isList)) throw invalid(`${field} needs lists of subjects`)

  const {allow, deny} = rules as {allow?: string[]; deny?: string[]}
  // A server reads "a,b" as one subject, and would deny neither a nor b.
  const unclear = [...(allow ?? []), ...(deny ?? [])].find((one) => one === '' || one.includes(','))
  if (unclear !== undefined) throw invalid(`${quote(unclear)} in ${field} is not one subject`)

  // For a server, an empty list allows everything.
  return allow?.length === 0 ? {deny: ['>']} : {allow, deny}
}
