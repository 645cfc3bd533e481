import {fileKey} from '#core/os/platform.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {type Exported, isExported, toSections, toYaml} from './export.ts'
import type {FindProtection} from './export-replaced.ts'
import {
  hasOnlyManifests,
  type Manifest,
  manifestNames,
  manifestsToYaml,
  toManifests,
} from './kubernetes.ts'
import type {StoredAsset} from './stored.ts'

/** A list of resources, as kubectl prints it. */
type ManifestList = {apiVersion: string; kind: string; items: Manifest[]}

/** A format that `export` writes. */
type Format = {
  /** Returns the contents of a file for these streams, as data and as YAML. */
  describe(found: StoredAsset[]): {content: Exported | ManifestList; toYaml: () => string}
  /** Whether a file is an earlier export without any other content. */
  isExported(text: string): boolean
}

type Options = {
  /** The prefix of the JetStream API from which the streams were read. */
  prefix?: string
  findProtection?: FindProtection
}

/**
 * @param all the names of all streams
 * @param reporter receives a warning for each setting that the format cannot express
 */
export function chooseExportFormat(
  name: 'nats' | 'kubernetes',
  all: string[],
  reporter: Reporter,
  {prefix, findProtection}: Options = {},
): Format {
  if (name === 'nats') {
    return {
      describe(found) {
        const content = toSections(found, findProtection)
        return {content, toYaml: () => toYaml(content)}
      },
      isExported,
    }
  }

  const names = manifestNames(all)
  const domain = findDomain(prefix, reporter)

  const reportOnce = reporter.withoutRepeats()

  return {
    describe(found) {
      const items = toManifests(found, names, reportOnce, {domain, findProtection})
      return {
        content: {apiVersion: 'v1', kind: 'List', items},
        toYaml: () => manifestsToYaml(items),
      }
    },
    isExported: hasOnlyManifests,
  }
}

/**
 * The JetStream domain that an API prefix addresses. Warns of other prefixes, such as one of
 * another account.
 */
function findDomain(prefix: string | undefined, reporter: Reporter): string | undefined {
  if (prefix === undefined || prefix === '$JS.API') return undefined
  const [, named] = /^\$JS\.([^.]+)\.API$/.exec(prefix) ?? []
  if (named === undefined) reporter.warn(`the controller has no field for the API prefix ${prefix}`)
  return named
}

/** Systems limit names of files to 255 bytes, and streams can have names of that length. */
const MAX_NAME_BYTES = 240

/**
 * Distributes streams over files, one for each stream. Streams whose files would have the same name
 * share a file.
 */
export function splitIntoFiles(found: StoredAsset[]): Map<string, StoredAsset[]> {
  const files = new Map<string, {name: string; streams: StoredAsset[]}>()
  for (const stored of found) {
    // A cut within a character leaves U+FFFD at the end, which is removed.
    const name = `${Buffer.from(stored.config.name)
      .subarray(0, MAX_NAME_BYTES)
      .toString()
      .replace(/\ufffd$/, '')}.yaml`
    const file = files.getOrInsert(fileKey(name), {name, streams: []})
    file.streams.push(stored)
  }
  return new Map([...files.values()].map(({name, streams}) => [name, streams]))
}
