import {join} from 'node:path'
import {
  type Config,
  createFormatter,
  createParser,
  createProgram,
  DEFAULT_CONFIG,
  SchemaGenerator,
} from 'ts-json-schema-generator'

const root = join(import.meta.dirname, '..', '..')

/**
 * Reads the types in some files of src/.
 *
 * @returns a generator of their JSON Schemas, and the paths of these files and of all that they import
 */
export function readTypes(pattern: string, options: Config = {}) {
  const config = {
    ...DEFAULT_CONFIG,
    path: join(root, 'src', pattern),
    tsconfig: join(root, 'tsconfig.json'),
    skipTypeCheck: true,
    encodeRefs: false,
    ...options,
  }

  const program = createProgram(config)
  const parser = createParser(program, config)
  return {
    generator: new SchemaGenerator(program, parser, createFormatter(config), config),
    sources: program.getSourceFiles().map(({fileName}) => fileName),
  }
}
