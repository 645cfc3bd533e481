import type protobuf from 'protobufjs'
import descriptor from 'protobufjs/ext/descriptor.js'
import {isBuiltIn} from './built-in.ts'
import {createFile, type EnumJson, type FieldJson, type ProtoFile, shorten} from './declarations.ts'

// The parts of google/protobuf/descriptor.proto that are used.
type Options = {
  features?: {[name: string]: unknown}
  packed?: boolean
  mapEntry?: boolean
  [name: string]: unknown
}
type Described = {name: string; options?: Options}
type Scope = Described & {enumType: EnumDescriptor[]; extension: FieldDescriptor[]}
type FileDescriptor = Scope & {
  package?: string
  syntax?: string
  dependency: string[]
  messageType: MessageDescriptor[]
}
type MessageDescriptor = Scope & {
  field: FieldDescriptor[]
  nestedType: MessageDescriptor[]
  oneofDecl: Described[]
}
type EnumDescriptor = Described & {value: (Described & {number?: number})[]}
type FieldDescriptor = Described & {
  number: number
  label?: string
  type?: string
  typeName?: string
  extendee?: string
  jsonName?: string
  oneofIndex?: number
}

/**
 * Reads the output of `protoc --descriptor_set_out` or `buf build`. The library's own conversion
 * fails if any import is missing from the set.
 */
export function readDescriptorSet(bytes: Uint8Array): ProtoFile[] {
  const {FileDescriptorSet} = descriptor
  const set = FileDescriptorSet.toObject(FileDescriptorSet.decode(bytes), {
    enums: String,
    arrays: true,
  })
  const files = (set.file as FileDescriptor[]).map((one) => ({
    dependencies: one.dependency,
    file: createFile(one.name, convertFile(one)),
  }))

  const byName = new Map(files.map(({file}) => [file.name, file]))
  for (const {file, dependencies} of files) {
    file.isNamedByUser = !isBuiltIn(file.name)
    file.imports = dependencies.flatMap((name) => byName.get(name) ?? [])
    file.missingImports = dependencies.filter((name) => !byName.has(name) && !isBuiltIn(name))
  }

  return files.map(({file}) => file)
}

function convertFile(file: FileDescriptor): protobuf.INamespace {
  const nested = convertScope(file, file.messageType)
  // The parser of .proto files also copies the edition and the features of a file to its
  // declarations.
  for (const json of Object.values(nested)) {
    const features = {...convertOptions(file.options).features, ...json.options?.features}
    Object.assign(json, {edition: file.syntax || 'proto2', options: {...json.options, features}})
  }
  return file.package ? {nested: {[file.package]: {nested}}} : {nested}
}

function convertScope(
  scope: Scope,
  messages: MessageDescriptor[],
): {[name: string]: protobuf.AnyNestedObject} {
  return Object.fromEntries([
    ...messages
      .filter(({options}) => !options?.mapEntry)
      .map((one) => [one.name, convertMessage(one)]),
    ...scope.enumType.map((one) => [one.name, convertEnum(one)]),
    ...scope.extension.map((one) => [one.name, convertField(one)]),
  ])
}

function convertMessage(message: MessageDescriptor): protobuf.IType {
  const listMembers = (index: number) =>
    message.field.filter((one) => one.oneofIndex === index).map(({name}) => name)
  return {
    options: convertOptions(message.options),
    fields: Object.fromEntries(
      message.field.map((one) => [one.name, convertMap(one, message) ?? convertField(one)]),
    ),
    oneofs: Object.fromEntries(
      message.oneofDecl.map(({name}, index) => [name, {oneof: listMembers(index)}]),
    ),
    nested: convertScope(message, message.nestedType),
  }
}

/** A map is described as a list of entries. Undefined for other fields. */
function convertMap(field: FieldDescriptor, message: MessageDescriptor): FieldJson | undefined {
  const isEntry = ({name, options}: Described) =>
    options?.mapEntry && name === shorten(field.typeName ?? '')
  const [key, value] = message.nestedType.find(isEntry)?.field ?? []
  if (!key || !value) return undefined

  return {
    ...convertField(field),
    rule: undefined,
    keyType: getTypeName(key),
    type: getTypeName(value),
  }
}

function convertField(field: FieldDescriptor): FieldJson {
  const options = convertOptions(field.options)
  if (field.type === 'TYPE_GROUP') options.features.message_encoding = 'DELIMITED'
  return {
    id: field.number,
    type: getTypeName(field),
    rule: field.label?.replace('LABEL_', '').toLowerCase(),
    extend: field.extendee,
    jsonName: field.jsonName,
    options,
  }
}

const getTypeName = ({typeName, type = ''}: FieldDescriptor): string =>
  typeName || type.replace('TYPE_', '').toLowerCase()

function convertEnum({value: values, options}: EnumDescriptor): EnumJson {
  const convertValueOptions = (valueOptions: Options = {}) => ({
    '(pb.enumvalue.json).string': (
      valueOptions['.pb.enumvalue.json'] as {string?: string} | undefined
    )?.string,
  })
  return {
    options: convertOptions(options),
    values: Object.fromEntries(values.map(({name, number = 0}) => [name, number])),
    valuesOptions: Object.fromEntries(
      values.map((value) => [value.name, convertValueOptions(value.options)]),
    ),
  }
}

/** Names options as a .proto file does. */
function convertOptions({features = {}, packed, messageSetWireFormat}: Options = {}) {
  const toSnakeCase = (name: string) => name.replace(/[A-Z]/g, '_$&').toLowerCase()
  return {
    packed,
    message_set_wire_format: messageSetWireFormat,
    features: Object.fromEntries(
      Object.entries(features).map(([name, value]) => [toSnakeCase(name), value]),
    ),
  }
}
