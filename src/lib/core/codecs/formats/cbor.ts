import {encode} from 'cborg'
import {bigIntEncoder} from 'cborg/taglib'
import type {Codec} from '../codec.ts'
import {PartRecorder} from '../unedited.ts'
import {CborReader} from './cbor-reader.ts'

class PartReader extends CborReader {
  readonly recorder = new PartRecorder()

  protected override readValue(): unknown {
    const start = this.at
    return this.recorder.record(() => ({
      value: super.readValue(),
      bytes: this.body.subarray(start, this.at),
    }))
  }
}

export const cbor: Codec = {
  name: 'cbor',
  decode: (body, note) => new CborReader(body, note).readBody(),
  split(body) {
    const reader = new PartReader(body)
    reader.readBody()
    return reader.recorder.root
  },
  encode: (value) => encode(value, {typeEncoders: {bigint: bigIntEncoder}, mapSorter: undefined}),
}
