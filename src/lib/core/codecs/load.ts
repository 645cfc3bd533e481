import type {Codec, Compression} from './codec.ts'
import type {CompressionName, FormatName} from './kind.ts'

const CODECS: {[name in FormatName]?: () => Promise<Codec>} = {
  json: async () => (await import('./formats/json.ts')).json,
  msgpack: async () => (await import('./formats/msgpack.ts')).msgpack,
  cbor: async () => (await import('./formats/cbor.ts')).cbor,
}

/** What can be decoded of these formats without a schema. */
const SCHEMALESS: {[name in FormatName]?: () => Promise<Codec>} = {
  protobuf: async () => (await import('./formats/protobuf-raw.ts')).rawProtobuf,
  avro: async () => (await import('./formats/avro.ts')).schemalessAvro,
}

const COMPRESSIONS: {[name in CompressionName]: () => Promise<Compression>} = {
  gzip: async () => (await import('./compressions/gzip.ts')).gzip,
  zstd: async () => (await import('./compressions/zstd.ts')).zstd,
  s2: async () => (await import('./compressions/s2.ts')).s2,
}

/** Loads the code of formats. Those that need a schema are in schemas.ts. */
export const loadSimpleCodecs = (isWanted: (name: string) => boolean) => load(CODECS, isWanted)

export const loadSchemaless = (isWanted: (name: FormatName) => boolean) =>
  load(SCHEMALESS, (name) => isWanted(name as FormatName))

export const loadCompressions = (isWanted: (name: string) => boolean) =>
  load(COMPRESSIONS, isWanted)

async function load<T>(
  loaders: {[name: string]: () => Promise<T>},
  isWanted: (name: string) => boolean,
): Promise<Map<string | undefined, T>> {
  const wanted = Object.entries(loaders).filter(([name]) => isWanted(name))
  return new Map(
    await Promise.all(wanted.map(async ([name, open]) => [name, await open()] as const)),
  )
}
