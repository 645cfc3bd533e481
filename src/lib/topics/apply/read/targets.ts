import {UsageError} from '#core/base/errors.ts'
import {shownServers} from '#core/connection/settings/shown-urls.ts'
import type {YamlEntry} from '#core/documents/yaml.ts'
import {type FileSource, readTextValue} from './values.ts'

/** Fields of manifests for Kubernetes that determine how the controller connects. */
export const CONNECTION_FIELDS = [
  'account',
  'servers',
  'jsDomain',
  'creds',
  'nkey',
  'tls',
  'tlsFirst',
] as const

/**
 * The connection of a resource, as texts to compare. A list is sorted and joined, and a mapping
 * such as `tls` is reduced to its name. Fields that are empty or `false` are left out.
 */
export type FileTarget = {[field in (typeof CONNECTION_FIELDS)[number]]?: string}

/**
 * Fields whose values differ only for different servers or accounts, with their names for errors.
 */
const DISTINGUISHING_FIELDS = {
  servers: 'servers',
  jsDomain: 'domains',
  creds: 'credentials',
  nkey: 'nkeys',
} as const

/** Reads how the controller would connect for a resource. */
export function readTarget(source: FileSource, entries: Map<string, YamlEntry>): FileTarget {
  const {document} = source
  const readEntryText = (name: string): string => {
    const entry = entries.get(name)
    if (!entry || document.isNull(entry)) return ''
    if (document.isMapping(entry)) return name
    if (!document.isList(entry)) {
      return readTextValue(source, entry, name)?.replace(/^false$/, '') ?? ''
    }
    const items = document.items(entry, name).map((item) => readTextValue(source, item, name) ?? '')
    return items.sort().join(',')
  }

  const texts = CONNECTION_FIELDS.map((name) => [name, readEntryText(name)])
  return Object.fromEntries(texts.filter(([, text]) => text !== ''))
}

/** Only manifests have a `target`. `place` is the file, line and column. */
type Located = {target?: FileTarget; place: string}

/**
 * Selects the manifests for an account, and everything that is not a manifest for Kubernetes.
 *
 * @param account undefined for all, if they are for the same account
 * @throws UsageError if the selected manifests are for several accounts or servers: streams with
 *   the same name would become one stream on the connected server
 */
export function selectTarget<T extends Located>(found: T[], account: string | undefined): T[] {
  const manifests = found.filter(({target}) => target)
  const accounts = collectPlaces(manifests, ({account}) => account ?? '')
  if (account !== undefined && !accounts.has(account)) {
    throw new UsageError(
      `--account: no manifest is for the account ${account}`,
      accounts.size > 0
        ? `there are ${formatPlaces(accounts)}`
        : 'only Kubernetes manifests name an account',
    )
  }
  if (account === undefined && accounts.size > 1) {
    throw new UsageError(
      `the manifests are for several accounts: ${formatPlaces(accounts)}`,
      'choose one with --account NAME, and connect to it',
    )
  }

  const chosen = found.filter(
    ({target}) => account === undefined || !target || target.account === account,
  )

  for (const [field, plural] of Object.entries(DISTINGUISHING_FIELDS)) {
    const places = collectPlaces(
      chosen,
      (target) => target[field as keyof typeof DISTINGUISHING_FIELDS],
    )
    if (places.size > 1) {
      throw new UsageError(
        `the manifests are for several ${plural}: ${formatPlaces(places)}`,
        'pass only the files for one of them',
      )
    }
  }

  return chosen
}

/** The different values of a field, each with the place in the files where it first occurs. */
function collectPlaces(
  found: Located[],
  read: (target: FileTarget) => string | undefined,
): Map<string, string> {
  const places = new Map<string, string>()
  for (const {target, place} of found) {
    const value = target && read(target)
    if (value !== undefined && !places.has(value)) places.set(value, place)
  }
  return places
}

const formatPlaces = (places: Map<string, string>) =>
  [...places]
    .map(([name, place]) => `${name ? shownServers(name) : 'the default one'} (${place})`)
    .join(', ')
