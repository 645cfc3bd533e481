import type {Json} from '#core/base/json.ts'
import type {YamlEntry, YamlValue} from '#core/documents/yaml.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import {bucketFields} from '../config/configure.ts'
import type {Declaration} from './declaration.ts'
import {API_GROUP, PROTECTION, RESOURCES, type Resource} from './kubernetes-fields.ts'
import {CONNECTION_FIELDS, readTarget} from './targets.ts'
import {type FileSource, readConfigFields, readProtection, readTextValue} from './values.ts'

/** Resources of the controller that configure nothing on a server. */
const OTHER_KINDS = ['Account', 'StreamTemplate']

/**
 * Reads a resource, or a list of them as kubectl prints it. Other resources are skipped, because
 * they may be in the same files.
 */
export function readResource(
  source: Omit<FileSource, 'dialect'>,
  entries: Map<string, YamlEntry>,
): Declaration[] {
  const {document, reporter} = source
  const readEntryText = (key: string) => {
    const entry = entries.get(key)
    return entry && document.text(entry, key)
  }

  const version = readEntryText('apiVersion')
  const kind = readEntryText('kind')
  const items = entries.get('items')
  if (kind?.endsWith('List') && items) {
    return document
      .items(items, 'items')
      .flatMap((item) => readResource(source, document.entries(item, 'a resource')))
  }

  const resource = new Map<string, Resource>(Object.entries(RESOURCES)).get(kind ?? '')
  if (!version?.startsWith(API_GROUP)) {
    if (resource) {
      reporter.notice(`ignored a ${kind} of ${version}: only those of ${API_GROUP} are read`)
    }
    return []
  }

  if (!resource) {
    // A kind that is in neither list becomes a fault of the document.
    if (document.oneOf(entries.get('kind')!, 'kind', [...Object.keys(RESOURCES), ...OTHER_KINDS])) {
      reporter.notice(`ignored ${kind}: it is not a stream, consumer or bucket`)
    }
    return []
  }

  const spec = entries.get('spec')
  if (!spec) {
    document.addFault(entries.get('kind')!.at, `${resource.what} needs a spec`)
    return []
  }

  const metadata = entries.get('metadata')
  const metadataEntries = metadata && document.entries(metadata, 'metadata')
  const namespaceAndName = ['namespace', 'name'].flatMap((key) => {
    const entry = metadataEntries?.get(key)
    return entry ? [document.text(entry, key)] : []
  })

  return [
    {
      ...readSpec({...source, dialect: resource.dialect, isForeign: true}, resource, spec),
      resource: namespaceAndName.join('/'),
    },
  ]
}

function readSpec(
  source: FileSource,
  {fields, what, prefix = '', defaults}: Resource,
  spec: YamlValue,
): Declaration {
  const {document, reporter} = source
  const isConsumer = fields === CONSUMER_FIELDS
  const nonConfigKeys = [...CONNECTION_FIELDS, ...PROTECTION, ...(isConsumer ? ['streamName'] : [])]
  const read = readConfigFields(source, spec, fields, what, nonConfigKeys)

  // The default of a resource also replaces null and an empty text.
  const given = Object.entries(read).filter(
    ([name, value]) => value !== null || !(name in defaults),
  )
  const config: Json = {...defaults, ...Object.fromEntries(given)}

  // Kubernetes adds `ackWait: 1ns` if it is missing. A new consumer would redeliver without pause.
  if (isConsumer && config.ack_wait === 1) delete config.ack_wait
  const entries = document.entries(spec, what)
  const target = readTarget(source, entries)
  const ignored = CONNECTION_FIELDS.filter((name) => target[name])
  if (ignored.length > 0) reporter.notice(`ignored ${ignored.join(', ')} of ${what}`)

  const found = {config, at: spec.at, target, ...readProtection(source, entries, PROTECTION)}
  if (!isConsumer) {
    const stream = `${prefix}${config.name ?? ''}`
    const fault = (problem: string) => document.addFault(spec.at, problem)
    return {
      ...found,
      kind: 'stream',
      stream,
      config: prefix ? bucketFields(stream, config, fault, {isManifest: true}) : config,
    }
  }

  const stream = entries.get('streamName')
  return {
    ...found,
    kind: 'consumer',
    stream: (stream && readTextValue(source, stream, 'streamName')) ?? '',
    consumer: String(config.durable_name ?? config.name ?? ''),
  }
}

/** Whether a document is for Kubernetes. */
export const isResource = (entries: Map<string, YamlEntry>): boolean =>
  entries.has('apiVersion') && entries.has('kind')
