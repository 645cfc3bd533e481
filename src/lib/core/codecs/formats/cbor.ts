import {encode} from 'cborg'
import {bigIntEncoder} from 'cborg/taglib'
import type {Codec} from '../codec.ts'
import {PartRecorder} from '../unedited.ts'
import {CborReader} from './cbor-reader.ts'

/** Also records the bytes of each value, so that --encode can keep those that were not edited. */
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
  // The library's default `mapSorter` would change the order of the keys.
  encode: (value) => encode(value, {typeEncoders: {bigint: bigIntEncoder}, mapSorter: undefined}),
}
