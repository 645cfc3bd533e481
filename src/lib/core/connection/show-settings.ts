// What `context explain` prints: the settings with their sources, and the steps of a connection.
import {MASK} from '#core/base/secrets.ts'
import {bytes, duration, goDuration} from '#core/output/human.ts'
import type {Row, Section} from '#core/output/layout/record.ts'
import {formatUrl} from '#core/wire/server.ts'
import {chooseLogin} from './login/auth.ts'
import {shownLocation} from './login/location.ts'
import type {Probe, ProbeStep} from './probe.ts'
import {formatMaskedUrl} from './settings/servers.ts'
import {
  describeSource,
  type Setting,
  type SettingSource,
  type Settings,
} from './settings/settings.ts'
import {shownUrl} from './settings/shown-urls.ts'
import {hasFact, type SettingName} from './settings/table.ts'

/** A setting without secrets; `value` and `source` are null if it is not set. */
export type ShownSetting = {
  setting: SettingName
  value: string | boolean | null
  source: SettingSource | null
}

const LABELS: Record<SettingName, string> = {
  server: 'Server',
  user: 'User',
  password: 'Password',
  token: 'Token',
  creds: 'Credentials',
  nsc: 'Credentials of nsc',
  nkey: 'NKey',
  jwt: 'JWT',
  seed: 'Seed',
  tlscert: 'Certificate',
  tlskey: 'Key',
  tlsca: 'CA',
  tlsname: 'TLS Name',
  tlsfirst: 'TLS First',
  'minimal-requests': 'Minimal Requests',
  'socks-proxy': 'SOCKS5 Proxy',
  'http-proxy': 'HTTP Proxy',
  timeout: 'Timeout',
  'connection-name': 'Connection Name',
  'inbox-prefix': 'Inbox Prefix',
  'js-domain': 'JS Domain',
  'js-api-prefix': 'JS API Prefix',
  'js-event-prefix': 'JS Event Prefix',
  colors: 'Color Scheme',
}

export const showSettings = (settings: Settings): ShownSetting[] =>
  (Object.keys(LABELS) as SettingName[]).map((setting) => ({
    setting,
    value: shownValue(setting, settings) ?? null,
    source: settings[setting]?.source ?? null,
  }))

function shownValue(name: SettingName, settings: Settings): string | boolean | undefined {
  if (name === 'server') return settings.server.value.map(formatMaskedUrl).join(', ')
  if (name === 'timeout') return goDuration(settings.timeout.value)
  if (name === 'tlsfirst' || name === 'minimal-requests') return settings[name]?.value

  const setting: Setting | undefined = settings[name]
  if (!setting) return undefined

  const {value} = setting
  if (hasFact(name, 'masked')) return MASK
  // A location may be the secret itself by mistake.
  const isLocation = hasFact(name, 'location') || name === 'nsc'
  if (isLocation) return shownLocation(value, hasFact(name, 'inline'))
  return hasFact(name, 'proxy') ? shownUrl(value) : value
}

/** The credentials for a server: sent ones, and those not sent. */
export type ShownLogin = {server: string; sent: string[]; unused: string[]}

export const showLogins = (settings: Settings): ShownLogin[] =>
  settings.server.value.map((server) => {
    const {sent, unused} = chooseLogin(settings, server)
    return {server: formatUrl(server), sent, unused}
  })

export function settingsSections(settings: Settings, logins: ShownLogin[]): Section[] {
  const rows = showSettings(settings).flatMap(({setting, value, source}): Row[] => {
    if (value === null || source === null) return []
    const from = source.from === 'default' ? 'default' : describeSource({source}, setting)
    return [[LABELS[setting], `${value} (${from})`]]
  })

  const {readOnly} = settings
  if (readOnly) {
    const from =
      readOnly.from === 'context' ? `context "${readOnly.name}" (read_only)` : readOnly.name
    rows.push(['Read-only', `true (${from})`])
  }

  const isSame = new Set(logins.map(({sent, unused}) => JSON.stringify([sent, unused]))).size === 1
  const credentials = (isSame ? logins.slice(0, 1) : logins).map(
    ({server, sent, unused}): Section => ({
      title: isSame ? 'Credentials' : `Credentials for ${server}`,
      rows: [
        ['Sent', sent.length > 0 ? sent : 'none'],
        ['Not sent', unused.length > 0 ? unused : undefined],
      ],
    }),
  )
  return [{rows}, ...credentials]
}

const STEP_LABELS: Record<ProbeStep['step'], string> = {
  resolve: 'Resolve',
  connect: 'Connect',
  proxy: 'Proxy',
  tls: 'TLS',
  websocket: 'Websocket',
  info: 'Server Info',
  login: 'Authentication',
  jetstream: 'JetStream',
}

export const probeSections = (probes: Probe[]): Section[] =>
  probes.map(({server, steps, failure}) => ({
    title: server,
    rows: [
      ...steps.map((step): Row => [STEP_LABELS[step.step], shownStep(step, failure?.problem)]),
      ['What to do', failure?.hint || undefined],
    ],
  }))

function shownStep({status, duration: nanoseconds, detail}: ProbeStep, problem?: string): string {
  const details = Object.entries(detail).map(([name, value]) =>
    name === 'max_payload' ? `maximum payload ${bytes(Number(value))}` : `${name} ${String(value)}`,
  )
  const result = {ok: 'ok', none: 'none', failed: 'FAILED'}[status]
  return [
    `${result} in ${duration(nanoseconds / 1e6)}`,
    ...(status === 'failed' ? [problem!] : details),
  ].join(', ')
}
