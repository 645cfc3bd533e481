import {mkdir, readdir, readFile, writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {newestVersion} from './find.ts'
import {runTool} from './processes.ts'

/** Debian suites with a nats-server package, from the oldest to the newest. */
export const DEBIAN_SUITES = ['bookworm', 'trixie', 'sid'] as const
export type Suite = (typeof DEBIAN_SUITES)[number]

/**
 * Downloads Debian's nats-server package from the machine's mirror with apt, which verifies its
 * signature. Apt uses its own folder, so it does not need root or change the machine's state.
 *
 * @param suite the only suite to search (default: all for a version, else the newest)
 * @param timeout apt's network timeout, in milliseconds
 * @returns the path of the server
 */
export async function fetchPackage(
  folder: string,
  {version, suite, timeout}: {version?: string; suite?: Suite; timeout: number},
): Promise<string> {
  const source = await debianSource()
  if (!source) {
    throw new CliError('apt has no Debian package source on this machine', {
      exitCode: ExitCode.Unreachable,
    })
  }

  const defaultSuites = version ? [...DEBIAN_SUITES] : DEBIAN_SUITES.slice(-1)
  const suites = suite ? [suite] : defaultSuites
  const config = await writeAptConfig(
    folder,
    formatStanza({...source, suites, components: ['main']}),
    timeout,
  )
  const apt = (command: string, ...args: string[]) =>
    runTool(command, [`--config-file=${config}`, ...args], folder)
  await apt('apt-get', 'update', '--error-on=any').catch(throwUnreachable)

  // `madison` prints one line for each version: `nats-server | 2.10.27-1 | SOURCE`.
  const listed = await apt('apt-cache', 'madison', 'nats-server')
  const versions = listed.split('\n').flatMap((line) => line.split('|')[1]?.trim() || [])
  const wanted = newestVersion(versions, version)
  if (!wanted) {
    throw new NotFoundError(
      `Debian's ${suites.join(', ')} have no nats-server ${version ?? ''}; they have ${versions.join(', ') || 'none'}`,
    )
  }

  await apt('apt-get', 'download', `nats-server=${wanted}`).catch(throwUnreachable)
  const archive = (await readdir(folder)).find((name) => name.endsWith('.deb'))!
  await runTool('dpkg-deb', ['--extract', join(folder, archive), join(folder, 'package')])
  return join(folder, 'package', 'usr', 'sbin', 'nats-server')
}

/**
 * Writes a configuration for apt with this source and its own folders, and returns its path. The
 * machine's proxies still apply.
 */
async function writeAptConfig(folder: string, stanza: string, timeout: number): Promise<string> {
  const sources = join(folder, 'sources')
  const state = join(folder, 'state')
  const cache = join(folder, 'cache')

  for (const path of [
    sources,
    join(state, 'lists', 'partial'),
    join(cache, 'archives', 'partial'),
  ]) {
    await mkdir(path, {recursive: true})
  }

  await writeFile(join(state, 'status'), '')
  await writeFile(join(sources, 'debian.sources'), stanza)

  const seconds = Math.max(1, Math.ceil(timeout / 1000))
  const settings: Record<string, string | number> = {
    'Dir::Etc::SourceList': '/dev/null',
    'Dir::Etc::SourceParts': sources,
    'Dir::State': state,
    'Dir::State::Lists': join(state, 'lists'),
    'Dir::State::Status': join(state, 'status'),
    'Dir::Cache': cache,
    'Dir::Cache::Archives': join(cache, 'archives'),
    'Acquire::Languages': 'none',
    'Acquire::http::Timeout': seconds,
    'Acquire::https::Timeout': seconds,
    // Apt's own user could not write to this folder.
    'APT::Sandbox::User': 'root',
  }

  // Disable the machine's hooks, which clean its caches and notify its desktop.
  const hooks = ['Pre-Invoke', 'Post-Invoke', 'Post-Invoke-Success'].map(
    (name) => `#clear APT::Update::${name};`,
  )
  const lines = Object.entries(settings).map(([name, value]) => `${name} "${value}";`)
  const file = join(folder, 'apt.conf')
  await writeFile(file, `${[...hooks, ...lines].join('\n')}\n`)
  return file
}

function throwUnreachable(error: Error): never {
  throw new CliError(error.message, {exitCode: ExitCode.Unreachable, cause: error})
}

/** A package source: one stanza of sources.list(5). */
type AptSource = {
  uris: string[]
  suites: string[]
  components: string[]
  /** The path of a keyring, a fingerprint, or a key. */
  signedBy?: string
}

/** Debian's suites by release and by role, without updates, backports and security. */
const RELEASE = /^(bullseye|bookworm|trixie|forky|sid)$/
const ROLE = /^(oldoldstable|oldstable|stable|testing|unstable)$/

/**
 * Finds the machine's source of Debian packages. Editors and browsers call their suite `stable`
 * too, so that name counts only with Debian's keys, or with the path `debian` and no other keys.
 */
export async function debianSource(folder = '/etc/apt'): Promise<AptSource | undefined> {
  const hasSuite = ({suites}: AptSource, name: RegExp) => suites.some((suite) => name.test(suite))
  const hasDebianPath = ({uris}: AptSource) => uris.some((uri) => /\/debian\/?$/.test(uri))
  const sources = (await readSources(folder)).filter(({components}) => components.includes('main'))
  const byRelease = sources.filter((source) => hasSuite(source, RELEASE))
  const candidates = [...byRelease, ...sources.filter((source) => hasSuite(source, ROLE))]

  return (
    candidates.find(({signedBy}) => signedBy?.includes('debian-archive')) ??
    candidates.find((source) => !source.signedBy && hasDebianPath(source)) ??
    byRelease.find(hasDebianPath) ??
    byRelease[0]
  )
}

async function readSources(folder: string): Promise<AptSource[]> {
  const parts = join(folder, 'sources.list.d')
  const names = (await ifSuccessful(readdir(parts), [])).sort().map((name) => join(parts, name))

  // Apt ignores files with other extensions.
  const files = [join(folder, 'sources.list'), ...names].filter((name) =>
    /\.(list|sources)$/.test(name),
  )

  const read = async (file: string) => {
    const text = await ifSuccessful(readFile(file, 'utf8'), '')
    return file.endsWith('.list') ? parseLines(text) : parseStanzas(text)
  }

  return (await Promise.all(files.map(read))).flat()
}

/** Parses the one-line format: `deb [signed-by=FILE] URI SUITE COMPONENT...`. */
export function parseLines(text: string): AptSource[] {
  const sources: AptSource[] = []
  for (const line of text.split('\n')) {
    const match = /^\s*deb\s+(?:\[([^\]]*)\]\s*)?([^#\s]\S*)\s+([^#\s]\S*)([^#]*)/.exec(line)
    const [, options = '', uri, suite, components] = match ?? []
    if (!uri || !suite || components === undefined) continue
    const signedBy = /(?:^|\s)signed-by=(\S+)/i.exec(options)?.[1]
    sources.push({uris: [uri], suites: [suite], components: words(components), signedBy})
  }
  return sources
}

/** Parses the deb822 format: stanzas of `Field: value`, with indented continuation lines. */
export function parseStanzas(text: string): AptSource[] {
  const lines = text.split(/\r?\n/).filter((line) => !line.startsWith('#'))
  const sources: AptSource[] = []
  for (const stanza of lines.join('\n').split(/\n\s*\n/)) {
    const fields = new Map<string, string>()
    for (const field of stanza.split(/\n(?![ \t])/)) {
      const colon = field.indexOf(':')
      if (colon > 0) {
        fields.set(
          field.slice(0, colon).trim().toLowerCase(),
          field.slice(colon + 1).replace(/^[ \t]+|\s+$/g, ''),
        )
      }
    }

    const list = (name: string) => words(fields.get(name) ?? '')
    const disabled = /^(no|false|without|off|disable|0)$/i.test(fields.get('enabled') ?? '')
    const uris = list('uris')
    const suites = list('suites')
    const components = list('components')
    if (disabled || !list('types').includes('deb') || !uris.length || !suites.length) continue
    sources.push({uris, suites, components, signedBy: fields.get('signed-by')})
  }

  return sources
}

/** Formats a source in the deb822 format. */
export function formatStanza({uris, suites, components, signedBy}: AptSource): string {
  const fields = [
    'Types: deb',
    `URIs: ${uris.join(' ')}`,
    `Suites: ${suites.join(' ')}`,
    `Components: ${components.join(' ')}`,
    // Skip the lists of other programs, such as apt-file.
    'Targets: Packages',
  ]

  if (signedBy !== undefined) {
    // An embedded key can begin on the next line.
    fields.push(`Signed-By:${signedBy.startsWith('\n') ? '' : ' '}${signedBy}`)
  }

  return `${fields.join('\n')}\n`
}

const words = (text: string) => text.split(/\s+/).filter(Boolean)
