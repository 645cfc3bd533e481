import {CliError, UsageError} from '#core/base/errors.ts'
import {parsePlainJson} from '#core/base/json.ts'
import {quote, quoteForShell} from '#core/base/text.ts'
import {isTooDeep, jsonProblem} from '#core/documents/json-file.ts'
import {findFileNameProblem} from '#core/os/platform.ts'

/** An empty context, with the keys of the Go client's files in their order. */
export const emptyContext = {
  description: '',
  /** Server URLs, separated by commas. */
  url: '',
  socks_proxy: '',
  token: '',
  user: '',
  password: '',
  creds: '',
  nkey: '',
  cert: '',
  key: '',
  ca: '',
  nsc: '',
  jetstream_domain: '',
  jetstream_api_prefix: '',
  jetstream_event_prefix: '',
  inbox_prefix: '',
  user_jwt: '',
  user_seed: '',
  color_scheme: '',
  tls_first: false,
  windows_cert_store: '',
  windows_cert_match_by: '',
  windows_cert_match: '',
  windows_ca_certs_match: null as string[] | null,
  /** The default of `--decode`. Not a setting of the Go client, which ignores it. */
  decode: '',
  /** The defaults of `--schema` and `--import-path`, with absolute paths. */
  schema: [] as string[],
  import_path: [] as string[],
  /** Whether commands that write or delete are refused. The Go client ignores this, too. */
  read_only: false,
  /** The Go client ignores this, too. */
  http_proxy: '',
  /** Whether optional requests are omitted. The Go client ignores this, too. */
  minimal_requests: false,
  /** The name that the certificate of the server must have. The Go client ignores this, too. */
  tls_name: '',
}

/** The settings of a context. An object from a file may have unknown keys, which must be kept. */
export type Context = typeof emptyContext

/** Follows the name of a read-only context in lists and prompts. */
export const READ_ONLY = ' (read-only)'

export const contextKeys = Object.keys(emptyContext) as Array<keyof Context>

/**
 * Writes a context like the Go client, which escapes &, <, > and ends the file without a newline.
 */
export function contextToText(context: Context): string {
  const whole = {...emptyContext, ...context}
  const {
    decode,
    schema,
    import_path,
    read_only,
    http_proxy,
    minimal_requests,
    tls_name,
    ...settings
  } = whole
  const own = {
    decode: decode || undefined,
    schema: schema.length > 0 ? schema : undefined,
    import_path: import_path.length > 0 ? import_path : undefined,
    read_only: read_only || undefined,
    http_proxy: http_proxy || undefined,
    minimal_requests: minimal_requests || undefined,
    tls_name: tls_name || undefined,
  }

  const text = JSON.stringify({...settings, ...own}, undefined, 2)
  return text.replace(
    /[&<>\u2028\u2029]/g,
    (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

export function contextFromText(
  text: string,
  name: string,
  path: string,
  hint = `correct the file in an editor, or remove it: nats context rm ${quoteForShell(name)} --force`,
): Context {
  const fail = (problem: string) =>
    new CliError(`context "${name}" cannot be read: ${path}${problem}`, {hint})
  let parsed: unknown

  try {
    parsed = parsePlainJson(text)
  } catch {
    throw fail(`: not JSON: ${isTooDeep(text) ? 'it is nested too deeply' : jsonProblem(text)}`)
  }

  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) {
    throw fail(': not a JSON object')
  }

  const isSet = ([key, value]: [string, unknown]) =>
    value !== null || !Object.hasOwn(emptyContext, key)
  const set = Object.fromEntries(Object.entries(parsed).filter(isSet))

  const wrong = contextKeys.find((key) => Object.hasOwn(set, key) && !hasType(key, set[key]))
  if (wrong === undefined) return {...emptyContext, ...set}

  const before = text.slice(0, text.search(new RegExp(`"${wrong}"\\s*:`)))
  throw fail(`, line ${before.split('\n').length}: "${wrong}" must be ${TYPES[wrong] ?? 'text'}`)
}

const LISTS = ['windows_ca_certs_match', 'schema', 'import_path']

const TYPES: {[key: string]: string} = {
  windows_ca_certs_match: 'a list of strings, or null',
  schema: 'a list of strings',
  import_path: 'a list of strings',
  tls_first: 'true or false',
  read_only: 'true or false',
  minimal_requests: 'true or false',
}

const hasType = (key: keyof Context, value: unknown): boolean =>
  LISTS.includes(key)
    ? Array.isArray(value) && value.every((item) => typeof item === 'string')
    : typeof value === typeof emptyContext[key]

/** Most file systems allow 255 bytes, with `.json`. */
const MAX_NAME_BYTES = 250

/**
 * Checks a name that is used for a file or folder.
 *
 * @param type of the named object
 */
export function checkName(name: string, type = 'context'): void {
  const problem = nameProblem(name)
  const article = /^[aeiou]/.test(type) ? 'an' : 'a'
  if (problem) {
    throw new UsageError(
      `not ${article} ${type} name: ${quote(name)} ${problem}`,
      'use letters, digits, - and _',
    )
  }
}

export function nameProblem(name: string): string | undefined {
  if (name === '') return 'is empty'
  if (name.includes('..')) return 'contains ".."'
  if (/[/\\]/.test(name)) return 'contains a slash'
  if (/[\u0000-\u001f\u007f-\u009f]/.test(name)) return 'contains a control character'
  // Hidden files, and the passwords in them, are easily forgotten; a dash looks like a flag.
  if (/^[.-]/.test(name)) return `begins with "${name[0]}"`
  if (name.trim() !== name) return 'begins or ends with a space'
  if (Buffer.byteLength(name) > MAX_NAME_BYTES) return `is longer than ${MAX_NAME_BYTES} bytes`
  return findFileNameProblem(name)
}
