import type protobuf from 'protobufjs'

/** A .proto file, or a file in a descriptor set. */
export type ProtoFile = {
  /** For errors. */
  name: string
  /** The declarations, in the JSON form of the library. */
  content: protobuf.INamespace
  /** Whether the user named the file or its folder. */
  isNamedByUser: boolean
  imports: ProtoFile[]
  missingImports: string[]
  /** Why the file cannot be read. It is reported only if a type is missing. */
  problem?: Error
}

/**
 * The features of editions that change how a message is written:
 * https://protobuf.dev/editions/features/
 */
export type Features = {
  field_presence: string
  enum_type: string
  repeated_field_encoding: string
  utf8_validation: string
  message_encoding: string
}

export type FieldJson = protobuf.IField & {
  extend?: string
  keyType?: string
  protoName?: string
  jsonName?: string
}
export type EnumJson = protobuf.IEnum & {
  valuesOptions?: {[name: string]: {[option: string]: unknown}}
}

/** A message, enum or extension whose types are not looked up yet. */
export type Declaration<Json = protobuf.IType | EnumJson> = {
  /** With the package: `shop.Order`. */
  name: string
  json: Json
  features: Features
  file: ProtoFile
  /** Whether it is declared in a message. */
  isNested: boolean
}

export type Declarations = {types: Declaration[]; extensions: Declaration<FieldJson>[]}

const PROTO2: Features = {
  field_presence: 'EXPLICIT',
  enum_type: 'CLOSED',
  repeated_field_encoding: 'EXPANDED',
  utf8_validation: 'NONE',
  message_encoding: 'LENGTH_PREFIXED',
}

const EDITIONS: Features = {
  ...PROTO2,
  enum_type: 'OPEN',
  repeated_field_encoding: 'PACKED',
  utf8_validation: 'VERIFY',
}

const PROTO3: Features = {...EDITIONS, field_presence: 'IMPLICIT'}

export const createFile = (name: string, content: protobuf.INamespace = {}): ProtoFile => ({
  name,
  content,
  isNamedByUser: false,
  imports: [],
  missingImports: [],
})

export function listDeclarations(files: ProtoFile[]): Declarations {
  const found: Declarations = {types: [], extensions: []}

  function visit(
    parent: protobuf.INamespace,
    prefix: string,
    file: ProtoFile,
    inherited?: Features,
  ): void {
    for (const [shortName, json] of Object.entries(parent.nested ?? {})) {
      const name = prefix + shortName
      const features = {...(inherited ?? getDefaults(json)), ...json.options?.features}
      const common = {name, features, file, isNested: inherited !== undefined}
      if ('id' in json) found.extensions.push({...common, json})
      if ('fields' in json || 'values' in json) found.types.push({...common, json})
      if ('nested' in json) visit(json, `${name}.`, file, 'fields' in json ? features : undefined)
    }
  }

  for (const file of files) visit(file.content, '', file)
  return found
}

/** The library omits the edition of proto3. */
function getDefaults(json: object): Features {
  const {edition = 'proto3'} = json as {edition?: string}
  if (edition === 'proto2') return PROTO2
  return edition === 'proto3' ? PROTO3 : EDITIONS
}

export const isMessage = (type: Declaration): type is Declaration<protobuf.IType> =>
  'fields' in type.json

/** `Order` for `shop.Order`. */
export const shorten = (name: string): string => name.slice(name.lastIndexOf('.') + 1)

/** `shop` for `shop.Order`. */
export const getScope = (name: string): string => name.slice(0, Math.max(0, name.lastIndexOf('.')))
