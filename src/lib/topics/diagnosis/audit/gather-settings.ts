import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {isObject, parseJson, toJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {parseCount, parseMilliseconds} from '#core/base/units.ts'
import {
  Flags,
  type FlagValues,
  numberFlag,
  textFlag,
  withDefaultInHelp,
  withDefaultsInHelp,
  withVariable,
} from '#core/flags/flags.ts'
import {isCommentKey} from '#core/jetstream/config/ignored-fields.ts'
import {readNamedText} from '#core/os/files.ts'
import {goDuration} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {selection} from '#core/system-api/flags.ts'

/* The settings of `audit gather`: flags first, then the file of --config, then the defaults. */

const CONFIG_VARIABLE = 'NATS_AUDIT_GATHER_CONFIG'

const PROFILES = [
  'goroutine_1',
  'goroutine_2',
  'heap',
  'allocs',
  'mutex',
  'threadcreate',
  'block',
  'cpu',
]

/** These contain names of accounts, streams and consumers. */
const PROFILES_WITH_NAMES = ['goroutine_1', 'goroutine_2', 'cpu']

/** Servers refuse longer CPU profiles. */
const MAX_CPU_MS = 15_000
const EXPECTED_CPU_DURATION = 'a duration above 0 and at most 15s'
const EXPECTED_PAGE_SIZE = 'a whole number from 1 up'

/** What to collect, by flag. `details` are the names of accounts, clients, streams and subjects. */
const FULL_SCOPE = {
  'server-endpoints': true,
  'server-profiles': true,
  'account-endpoints': true,
  streams: true,
  consumers: true,
  details: true,
}
export type Scope = typeof FULL_SCOPE

export type GatherSettings = {
  cluster?: string
  scope: Scope
  profiles: string[]
  /** In milliseconds. */
  cpuDuration: number
  /** Subscriptions in one SUBSZ response. */
  pageSize: number
}

const DEFAULTS: GatherSettings = {
  scope: FULL_SCOPE,
  profiles: PROFILES,
  cpuDuration: 5000,
  pageSize: 4096,
}

function readCpuDuration(text: string): number | undefined {
  const value = parseMilliseconds(text) ?? 0
  return value > 0 && value <= MAX_CPU_MS ? value : undefined
}

function readPageSize(text: string): number | undefined {
  const value = parseCount(text)
  return typeof value === 'number' && value > 0 ? value : undefined
}

const scopeFlag = (summary: string) =>
  withDefaultInHelp('true', Flags.boolean({allowNo: true, summary}))

const profileFlag = (summary: string) =>
  Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    options: PROFILES,
    summary: `${summary} (repeatable)`,
  })

export const settingsFlags = withDefaultsInHelp(
  {
    cluster: selection.cluster,
    'server-endpoints': scopeFlag('Collect the state of servers'),
    'server-profiles': scopeFlag('Collect memory, goroutine and CPU profiles'),
    'account-endpoints': scopeFlag('Collect the state of accounts'),
    streams: scopeFlag('Collect the state and configuration of streams'),
    consumers: scopeFlag('Collect the state and configuration of consumers'),
    details: scopeFlag('Include the names of accounts, clients, streams and subjects'),
    profile: profileFlag('Collect only this profile'),
    'skip-profile': profileFlag('Leave out this profile'),
    'cpu-profile-duration': numberFlag(
      'DURATION',
      EXPECTED_CPU_DURATION,
      readCpuDuration,
    )({
      summary: 'How long each server records its CPU profile, at most 15s',
    }),
    'subsz-page-size': numberFlag(
      'COUNT',
      EXPECTED_PAGE_SIZE,
      readPageSize,
    )({
      summary: 'Subscriptions to request from a server at once',
    }),
    config: withVariable(
      CONFIG_VARIABLE,
      textFlag('FILE', 'Read settings from a JSON file; flags override it'),
    ),
  },
  {
    'cpu-profile-duration': goDuration(DEFAULTS.cpuDuration),
    'subsz-page-size': String(DEFAULTS.pageSize),
  },
)

/**
 * @param given the names of the flags on the command line: an empty --cluster overrides the file
 * @throws UsageError if the file is invalid, or the flags ask for a profile that cannot be collected
 */
export function resolveGatherSettings(
  flags: FlagValues<typeof settingsFlags>,
  given: Set<string>,
  reporter: Reporter,
): GatherSettings {
  const file = flags.config ?? process.env[CONFIG_VARIABLE]
  const base = file
    ? readConfigFile(file, flags.config ? '--config' : CONFIG_VARIABLE, reporter)
    : DEFAULTS

  const scope = {...base.scope}
  for (const name of Object.keys(scope) as (keyof Scope)[]) scope[name] = flags[name] ?? scope[name]
  if (flags.profile) scope['server-profiles'] = true

  const revealing = flags.profile?.find((name) => PROFILES_WITH_NAMES.includes(name))
  if (revealing && !scope.details) {
    throw new UsageError(
      `--profile ${revealing} contains names of accounts and streams, which --no-details leaves out`,
      'choose another profile, or pass --details',
    )
  }

  const wanted = flags.profile ?? base.profiles
  return {
    cluster: given.has('cluster') ? flags.cluster : base.cluster,
    scope,
    profiles: PROFILES.filter(
      (name) => wanted.includes(name) && !flags['skip-profile']?.includes(name),
    ),
    cpuDuration: flags['cpu-profile-duration'] ?? base.cpuDuration,
    pageSize: flags['subsz-page-size'] ?? base.pageSize,
  }
}

/** The profiles to request from each server. */
export function selectProfiles({scope, profiles}: GatherSettings): string[] {
  if (!scope['server-profiles']) return []
  return profiles.filter((name) => scope.details || !PROFILES_WITH_NAMES.includes(name))
}

/** The settings in the file format of the Go client. */
export function toConfigFile({
  cluster = '',
  scope,
  profiles,
  cpuDuration,
  pageSize,
}: GatherSettings) {
  return {
    cluster,
    server_endpoints: scope['server-endpoints'],
    account_endpoints: scope['account-endpoints'],
    streams: scope.streams,
    consumers: scope.consumers,
    details: scope.details,
    subsz_page_size: pageSize,
    server_profiles: {
      enabled: scope['server-profiles'],
      cpu_duration: goDuration(cpuDuration),
      profiles,
    },
  }
}

/** @param source the flag or variable that names the file */
function readConfigFile(file: string, source: string, reporter: Reporter): GatherSettings {
  const where = `${source} ${quote(file)}`
  const fail = (problem: string) =>
    new UsageError(`${where}: ${problem}`, 'to create a valid file, use --write-config FILE')

  const content = readNamedText(file, {name: where})
  let parsed: unknown
  try {
    parsed = parseJson(content)
  } catch {
    throw fail('it is not valid JSON')
  }

  const config = mergeFields(reporter, toConfigFile(DEFAULTS), parsed, fail)
  const {enabled, cpu_duration, profiles} = config.server_profiles
  const cpuDuration = readCpuDuration(cpu_duration)
  if (!cpuDuration) throw fail(`server_profiles.cpu_duration must be ${EXPECTED_CPU_DURATION}`)

  const pageSize = readPageSize(String(config.subsz_page_size))
  if (!pageSize) throw fail(`subsz_page_size must be ${EXPECTED_PAGE_SIZE}`)

  const unknown = profiles.find((name) => !PROFILES.includes(name))
  if (unknown !== undefined) {
    throw fail(`the profile ${toJson(unknown)} is not one of ${PROFILES.join(', ')}`)
  }

  const scope = {
    'server-endpoints': config.server_endpoints,
    'server-profiles': enabled,
    'account-endpoints': config.account_endpoints,
    streams: config.streams,
    consumers: config.consumers,
    details: config.details,
  }
  return {cluster: config.cluster || undefined, scope, profiles, cpuDuration, pageSize}
}

const nameJsonType = (value: unknown) => (Array.isArray(value) ? 'list' : typeof value)

/** Replaces defaults by the given fields, which must have the same names and types. */
function mergeFields<T extends object>(
  reporter: Reporter,
  defaults: T,
  given: unknown,
  fail: (problem: string) => UsageError,
  path: string[] = [],
): T {
  if (!isObject(given)) throw fail(`${path.join('.') || 'the content'} must be an object`)

  const merged = {...defaults} as {[field: string]: unknown}
  for (const [field, value] of Object.entries(given)) {
    if (isCommentKey(field)) continue

    const name = [...path, field].join('.')
    if (!Object.hasOwn(defaults, field)) {
      const error = fail(`unknown field ${quote(name)}`)
      if (!followsGoClient()) {
        error.hint += '; NATS_COMPAT=go would ignore the field'
        throw error
      }
      reporter.inform(`${error.message} is ignored, as in the Go client`)
      continue
    }
    if (value === null) continue

    const defaultValue = merged[field]
    if (isObject(defaultValue)) {
      merged[field] = mergeFields(reporter, defaultValue, value, fail, [...path, field])
    } else if (nameJsonType(value) === nameJsonType(defaultValue)) {
      merged[field] = value
    } else {
      throw fail(`${name} must be a ${nameJsonType(defaultValue)}`)
    }
  }
  return merged as T
}
