import protobuf from 'protobufjs'
import api from 'protobufjs/google/protobuf/api.json' with {type: 'json'}
import plugin from 'protobufjs/google/protobuf/compiler/plugin.json' with {type: 'json'}
import descriptor from 'protobufjs/google/protobuf/descriptor.json' with {type: 'json'}
import type from 'protobufjs/google/protobuf/type.json' with {type: 'json'}
import {createFile, type ProtoFile} from './declarations.ts'

const WELL_KNOWN = ['any', 'duration', 'empty', 'field_mask', 'struct', 'timestamp', 'wrappers']

/** The files that come with protoc. api.json has source_context.proto too. */
export const BUILT_IN_FILES: ProtoFile[] = [
  ...WELL_KNOWN.map((name) => protobuf.common.get(`google/protobuf/${name}.proto`) ?? {}),
  descriptor,
  type,
  api,
  plugin,
].map((content) => createFile('google/protobuf', content as protobuf.INamespace))

const OTHERS = ['api', 'compiler/plugin', 'descriptor', 'source_context', 'type']
const IMPORTS = new Set([...WELL_KNOWN, ...OTHERS].map((name) => `google/protobuf/${name}.proto`))

export const isBuiltIn = (importPath: string): boolean => IMPORTS.has(importPath)
