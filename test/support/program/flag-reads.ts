import {join} from 'node:path'
import {build} from 'esbuild'
import {CONSUMER_THRESHOLDS, STREAM_THRESHOLDS} from '../../../src/lib/diagnosis/monitor.ts'
import {BUCKET_FIELDS} from '../../../src/lib/jetstream/bucket/config.ts'
import {CONSUMER_FIELDS} from '../../../src/lib/jetstream/config/consumer-fields.ts'
import type {Fields} from '../../../src/lib/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '../../../src/lib/jetstream/config/stream-fields.ts'
import {ROOT} from './build.ts'

const DECODING = ['decode', 'schema', 'import-path', 'emit-defaults']
const GROUPS = ['pinned-groups', 'overflow-groups', 'prioritized-groups']
const JETSTREAM_LIMITS = [
  'disk',
  'memory',
  'streams',
  'consumers',
  'max-pending',
  'disk-stream',
  'memory-stream',
]
const ACCOUNT = [...JETSTREAM_LIMITS, 'stream-size-required'].map((name) => `js-${name}`)
/** Flags that commands read in a loop over a list of names, which `namesRead` does not find. */
const LISTED: {[command: string]: string[]} = {
  'auth:account:add': ACCOUNT,
  'auth:account:edit': ACCOUNT,
  'audit:gather': ['server-endpoints', 'server-profiles', 'account-endpoints'],
  'consumer:add': GROUPS,
  'consumer:copy': GROUPS,
  'stream:report': ['consumers', 'messages', 'name', 'storage'],
  subscribe: ['all'],
  'context:add': ['description', 'decode', 'read-only'],
  'context:copy': ['description', 'decode', 'read-only'],
}

/** The code of each command with everything it imports. */
async function bundles(): Promise<Map<string, string>> {
  const folder = join(ROOT, 'src', 'commands')
  const {outputFiles} = await build({
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    // Leave out the code that most commands share. It reads no flags of single commands.
    external: ['command.ts', 'connection/*', 'output/*', 'wire/*'].map((path) =>
      join(ROOT, 'src', 'lib', path),
    ),
    write: false,
    entryPoints: [join(folder, '**/*.ts')],
    outbase: folder,
    outdir: '/',
    define: {VERSION: '""'},
  })
  return new Map(
    outputFiles.map(({path, text}) => [path.slice(1, -'.js'.length).replaceAll('/', ':'), text]),
  )
}

/** The flags named by the fields of a configuration. */
const flagsOf = (fields: Fields): string[] =>
  Object.values(fields).flatMap(({flag, kind}) => [
    ...(flag ? [flag] : []),
    ...(typeof kind === 'object' && 'fields' in kind ? flagsOf(kind.fields) : []),
  ])

/** The names of properties that are read from flags and options, also through destructuring. */
function namesRead(code: string): Set<string> {
  const names = new Set<string>()
  for (const [, plain, quoted] of code.matchAll(
    /\b(?:flags|options)\d*\??\.?(?:(?<=\.)(\w+)|\["([\w-]+)"\])/g,
  )) {
    names.add((plain ?? quoted)!)
  }

  for (const [, warn, critical] of code.matchAll(
    /\blimitsOf\d*\(options\d*, "([\w-]+)", "([\w-]+)"/g,
  )) {
    names.add(warn!).add(critical!)
  }

  for (const [, pattern] of code.matchAll(
    /\{((?:[^{}]|\{[^{}]*\})*)\}(?= = (?:flags|options|range)\d*\b|\)? =>|(?:, [^()]*)?\) \{)/g,
  )) {
    for (const [, name] of pattern!.matchAll(/(?:^|,)\s*"?([\w-]+)/g)) names.add(name!)
  }

  return names
}

/** The flags that each command reads, by command ID. */
export async function flagReads(): Promise<Map<string, Set<string>>> {
  const reads = new Map<string, Set<string>>()
  for (const [id, code] of await bundles()) {
    const more = [
      ...(code.includes('function buildStream(') ? flagsOf(STREAM_FIELDS) : []),
      ...(code.includes('function applyBucketOptions(') ? flagsOf(BUCKET_FIELDS) : []),
      ...(code.includes('function buildConsumer(') ? flagsOf(CONSUMER_FIELDS) : []),
      ...(code.includes('function monitorStream(') ? Object.keys(STREAM_THRESHOLDS) : []),
      ...(code.includes('function monitorConsumer(') ? Object.keys(CONSUMER_THRESHOLDS) : []),
      // From the base class, which is not in the bundles.
      ...(code.includes('this.confirm(') ? ['force'] : []),
      ...(/this\.(confirmChange|announceLoss)\(/.test(code) ? ['force', 'dry-run'] : []),
      ...(code.includes('this.printing(') ? ['raw', 'format', 'expression', ...DECODING] : []),
      ...(code.includes('this.decoder(') ? DECODING : []),
      ...(code.includes('this.encoder(') ? ['encode', 'schema', 'import-path'] : []),
      ...(LISTED[id] ?? []),
    ]
    reads.set(id, new Set([...namesRead(code), ...more]))
  }
  return reads
}
