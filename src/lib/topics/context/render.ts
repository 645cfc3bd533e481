import {maxOfList} from '#core/base/integers.ts'
import {MASK} from '#core/base/secrets.ts'
import {displayPath, type SavedContext} from '#core/connection/context-store/store.ts'
import {shownLocation} from '#core/connection/login/location.ts'
import {shownServers, shownUrl} from '#core/connection/settings/shown-urls.ts'
import type {ConnectionResult} from './masked.ts'
import {acceptsInlineSecret, checkReference, type ReferenceKey} from './references.ts'

const DEFAULT_SERVER = 'nats://127.0.0.1:4222'

export function renderContext(
  {name, path, context}: SavedContext,
  connection?: ConnectionResult,
): string {
  const secret = (value: string) => value && '*'
  const reference = (key: ReferenceKey) => {
    const value = context[key]
    if (value === '') return ''
    const found = checkReference(key, value)
    if (found.state === 'embedded') return 'embedded data'

    const location = shownLocation(value, acceptsInlineSecret(key))
    const reason = found.state === 'ERROR' ? `: ${found.reason.replace(`${location}: `, '')}` : ''
    return `${location.replace(MASK, '*')} (${found.state})${reason}`
  }

  // Only nsc knows the servers of its operator, and showing a context runs no program.
  const otherServers = context.nsc ? 'from the operator in nsc' : `${DEFAULT_SERVER} (default)`
  const lines: Array<[label: string, value: string]> = [
    ['Description', context.description],
    ['Minimal Requests', context.minimal_requests ? 'true' : ''],
    ['Read-only', context.read_only ? 'true' : ''],
    ['Server URLs', shownServers(context.url) || otherServers],
    ['SOCKS5 Proxy', shownUrl(context.socks_proxy)],
    ['HTTP Proxy', shownUrl(context.http_proxy)],
    ['Username', context.user],
    ['Password', secret(context.password)],
    ['Token', secret(context.token)],
    ['Credentials', reference('creds')],
    ['NKey', reference('nkey')],
    ['NSC', context.nsc && shownLocation(context.nsc)],
    ['User JWT', reference('user_jwt')],
    ['User Seed', reference('user_seed')],
    ['Certificate', reference('cert')],
    ['Key', reference('key')],
    ['CA', reference('ca')],
    ['Windows Store', context.windows_cert_store],
    ['Windows Match By', context.windows_cert_match_by],
    ['Windows Match', context.windows_cert_match],
    ['Windows CA Match', (context.windows_ca_certs_match ?? []).join(', ')],
    ['TLS Name', context.tls_name],
    ['TLS First', context.tls_first ? 'true' : ''],
    ['JS API Prefix', context.jetstream_api_prefix],
    ['JS Event Prefix', context.jetstream_event_prefix],
    ['JS Domain', context.jetstream_domain],
    ['Inbox Prefix', context.inbox_prefix],
    ['Path', displayPath(path)],
    ['Color Scheme', context.color_scheme],
    ['Decode', context.decode],
    ...context.schema.map((schema): [string, string] => ['Schema', schema]),
    ['Import Paths', context.import_path.join(', ')],
    ['Connection', connection?.ok ? 'OK' : (connection?.error ?? '')],
  ]

  const shown = lines.filter(([, value]) => value !== '')
  const width = maxOfList(shown.map(([label]) => label.length))
  const rows = shown.map(
    ([label, value]) => `  ${label.padStart(width)}: ${value.replaceAll('\n', ' ')}`,
  )
  return `NATS Configuration Context "${name}"\n\n${rows.join('\n')}\n`
}
