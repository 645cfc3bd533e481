import type {SavedContext} from '#core/connection/context-store/store.ts'
import type {DecodeFlags} from './flags.ts'
import type {SchemaOptions} from './schemas.ts'

export type DecodeOptions = SchemaOptions & {
  /** The value of --decode; without it, only bodies with a schema are decoded. */
  decode?: string
  /** The context that `decode` is from. */
  decodeContext?: string
}

/**
 * --schema replaces the schemas of the context; --import-path is searched before its import paths.
 */
export function chooseSchemas(flags: DecodeFlags, saved: SavedContext | undefined): SchemaOptions {
  const {schema = [], import_path: savedPaths = []} = saved?.context ?? {}
  return {
    schema: flags.schema ?? schema,
    importPaths: [...(flags['import-path'] ?? []), ...savedPaths],
    printsDefaults: flags['emit-defaults'],
    context: flags.schema ? undefined : saved?.name,
  }
}

/** Combines the flags with the defaults of a context. Returns undefined if nothing is decoded. */
export function chooseDecoding(
  flags: DecodeFlags,
  saved: SavedContext | undefined,
): DecodeOptions | undefined {
  const schemas = chooseSchemas(flags, saved)
  const decode = flags.decode ?? (saved?.context.decode || undefined)
  if (decode === 'none' || (decode === undefined && !schemas.schema?.length)) return undefined
  return {...schemas, decode, decodeContext: flags.decode ? undefined : saved?.name}
}
