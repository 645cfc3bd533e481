import {isMap, isScalar, LineCounter, type Scalar, stringify} from 'yaml'
import {CliError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {parseDecode} from '#core/codecs/kind.ts'
import {type Context, contextKeys, emptyContext} from '#core/connection/context-store/context.ts'
import {readContext} from '#core/connection/context-store/store.ts'
import {updateContext} from '#core/connection/context-store/write.ts'
import {parseServers} from '#core/connection/settings/servers.ts'
import {parseYaml, withoutExcerpts} from '#core/documents/yaml.ts'
import {editText} from '#core/output/programs.ts'
import type {Reporter} from '#core/output/reporter.ts'

/**
 * Opens a context in the editor. Only changed settings are written, to keep changes of other
 * processes.
 *
 * @returns the context, and whether its file has changed
 */
export async function editContext(name: string, reporter: Reporter) {
  const beforeEdit = readContext(name)
  const original = {
    file: `${name}.yaml`,
    text: contextToYaml(name, beforeEdit),
    what: `context "${name}"`,
  }
  const parseChanges = (text: string) => {
    const {context, notices} = contextFromYaml(text, beforeEdit)
    const changedKeys = contextKeys.filter(
      (key) => JSON.stringify(beforeEdit[key]) !== JSON.stringify(context[key]),
    )
    if (changedKeys.includes('url')) parseServers(context.url, 'url')
    parseDecode(context.decode, 'decode')
    return {changes: Object.fromEntries(changedKeys.map((key) => [key, context[key]])), notices}
  }

  return editText(original, parseChanges, async ({changes, notices}) => {
    refuseSchemaChanges(changes)
    const hasChanges = Object.keys(changes).length > 0
    const result = hasChanges
      ? await updateContext(name, (saved) => ({...(saved ?? beforeEdit), ...changes}))
      : {context: beforeEdit, changed: false}
    for (const text of notices) reporter.inform(text)
    return result
  })
}

/**
 * The editor does not show these lists of paths, and would save them as text.
 *
 * @throws CliError if the user has added one
 */
function refuseSchemaChanges(changes: object): void {
  for (const [key, flag] of Object.entries({schema: '--schema', import_path: '--import-path'})) {
    if (key in changes) throw new CliError(`"${key}" can only be set with ${flag}`)
  }
}

/** The order of settings in the editor, with comments. */
const SECTIONS: Array<[comment: string, keys: Array<keyof Context>]> = [
  ['Description, for lists', ['description']],
  [
    'Servers, separated by commas: nats://, tls://, ws://, wss://; empty for those of nsc, or the local server',
    ['url'],
  ],
  ['User and password', ['user', 'password']],
  [
    'Credentials: a file, or env://NAME, op://VAULT/ITEM/FIELD, nsc://OPERATOR/ACCOUNT/USER',
    ['creds'],
  ],
  ['File with an nkey seed', ['nkey']],
  ['User JWT, and its nkey seed', ['user_jwt', 'user_seed']],
  ['Token, instead of user and password', ['token']],
  ['TLS: client certificate and its key (files)', ['cert', 'key']],
  ['TLS: certificate authorities to trust (file)', ['ca']],
  ["TLS: name that the server's certificate must have, if not the host of the URL", ['tls_name']],
  ['TLS: true when TLS starts before the server sends INFO', ['tls_first']],
  [
    'TLS: certificates from the Windows certificate store',
    ['windows_cert_store', 'windows_cert_match', 'windows_cert_match_by', 'windows_ca_certs_match'],
  ],
  ['Prefix of the inbox subjects for replies', ['inbox_prefix']],
  [
    'Color scheme of tables: rounded, double, or red, green, yellow, blue, magenta, cyan',
    ['color_scheme'],
  ],
  ['JetStream domain', ['jetstream_domain']],
  [
    'JetStream with mapped subjects: prefix of the API, prefix of events',
    ['jetstream_api_prefix', 'jetstream_event_prefix'],
  ],
  ['How to show message bodies: auto, json, msgpack, …, as for --decode', ['decode']],
  ['SOCKS5 proxy: socks5://HOST:PORT', ['socks_proxy']],
  ['HTTP proxy: http://HOST:PORT', ['http_proxy']],
  ['User in the nsc program: OPERATOR/ACCOUNT/USER (older form of creds: nsc://…)', ['nsc']],
]

export function contextToYaml(name: string, context: Context): string {
  const head = `# Context ${JSON.stringify(name)}. An empty or removed setting is not set.\n`
  return SECTIONS.reduce((text, [comment, keys]) => {
    const lines = keys.map((key) => stringify({[key]: context[key]}, {lineWidth: 0}))
    return `${text}\n# ${comment}\n${lines.join('')}`
  }, head)
}

/**
 * Parses an edited context. Errors never quote values. An unknown key without a value is no error:
 * `notices` has a message for each.
 *
 * @param saved has the settings that the editor does not show
 */
export function contextFromYaml(
  text: string,
  saved = emptyContext,
): {context: Context; notices: string[]} {
  const lines = new LineCounter()
  const withLine = (offset: number, what: string) => `line ${lines.linePos(offset).line}: ${what}`
  const createError = (offset: number, what: string) => new CliError(withLine(offset, what))

  // The failsafe schema keeps text as written: the password 0123 is not a number, and NO is not a
  // boolean.
  const document = parseYaml(text, {
    schema: 'failsafe',
    lineCounter: lines,
    prettyErrors: false,
    uniqueKeys: true,
  })

  const [error] = document.errors
  if (error) throw createError(error.pos[0], `not YAML: ${withoutExcerpts(error.message)}`)

  // These are the settings that SECTIONS lacks. Any other setting is cleared if the text omits it.
  const {schema, import_path, read_only, minimal_requests} = saved
  const context = {...emptyContext, schema, import_path, read_only, minimal_requests}
  const notices: string[] = []
  if (document.contents === null) return {context, notices}
  if (!isMap<Scalar, unknown>(document.contents)) {
    throw createError(0, 'settings must have the form NAME: VALUE')
  }

  for (const {key: node, value} of document.contents.items) {
    const offset = node.range?.[0] ?? 0
    const key = contextKeys.find((known) => known === node.value)
    if (key) {
      const createSettingError = (what: string) => createError(offset, `"${key}" ${what}`)
      Object.assign(context, {[key]: parseSetting(key, value, createSettingError)})
      continue
    }

    // An unknown key is probably misspelt. Leaving it out is harmless only if it sets nothing.
    const problem = `${quote(String(node.value))} is not a valid context setting`
    const setsNothing = isScalar(value) && /^(|~|null|false)$/.test(String(value.value))
    if (!setsNothing) throw createError(offset, problem)

    notices.push(withLine(offset, `${problem}; it was left out`))
  }

  return {context, notices}
}

/** Converts a YAML node to the type of a setting. The failsafe schema has left all values text. */
function parseSetting(
  key: keyof Context,
  node: unknown,
  createError: (what: string) => Error,
): Context[keyof Context] {
  const isUnquoted = isScalar(node) && node.type === 'PLAIN'
  const isNull = node === null || (isUnquoted && /^(|~|null)$/.test(String(node.value)))
  if (key === 'windows_ca_certs_match') {
    if (isNull) return null
    const items = (node as {items?: unknown[]}).items
    if (!items?.every(isScalar)) throw createError('must be a list of strings, or null')
    return items.map((item) => String(item.value))
  }

  if (!isScalar(node) && !isNull) throw createError('must be a string')
  const value = isNull ? '' : String((node as {value: unknown}).value)
  const isBooleanSetting = typeof emptyContext[key] === 'boolean'
  if (!isBooleanSetting) return value
  if (!/^(true|false|)$/.test(value)) throw createError('must be true or false')
  return value === 'true'
}
