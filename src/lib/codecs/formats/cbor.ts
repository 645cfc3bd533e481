import {encode} from 'cborg'
import {bigIntEncoder} from 'cborg/taglib'
import type {Codec} from '../codec.ts'
import {CborReader} from './cbor-reader.ts'

export const cbor: Codec = {
  name: 'cbor',
  decode: (body, note) => new CborReader(body, note).readBody(),
  encode: (value) => encode(value, {typeEncoders: {bigint: bigIntEncoder}, mapSorter: undefined}),
}
