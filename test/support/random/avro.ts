import {avroBytes, avroLong} from '../fixtures/codecs.ts'
import type {generator} from './random.ts'

type Random = ReturnType<typeof generator>

/** A schema, its name in a union, and a function that creates values in the binary encoding. */
export type RandomType = {schema: unknown; branch: string; write(): Buffer}

/** The field names f0, f1, … and the keys k0, k1, … are never names of branches. */
export function createRandomTypes(random: Random): (depth: number) => RandomType {
  const {below, bytes} = random
  const pick = <T>(items: T[]) => items[below(items.length)] as T
  const times = <T>(count: number, create: (i: number) => T) =>
    Array.from({length: count}, (_, i) => create(i))
  let names = 0

  const int = () => avroLong(bytes(4).readInt32LE() >> below(32))
  const long = () => avroLong(bytes(8).readBigInt64LE() >> BigInt(below(64)))
  const text = () =>
    avroBytes(pick([random.text(), random.text(), 'paid', 'A', '2026-01-01', '1.50', 'NaN']))

  const float = (size: 4 | 8) => () => {
    const any = size === 4 ? bytes(4).readFloatLE() : bytes(8).readDoubleLE()
    const value = pick([
      any || 1,
      any || 2,
      random.number(),
      0.1,
      1e17,
      2 ** 63,
      1e20,
      Number.NaN,
      -Infinity,
    ])
    return Buffer.from((size === 4 ? Float32Array : Float64Array).of(value).buffer)
  }

  const plain = (type: string, write: () => Buffer) => () => ({schema: type, branch: type, write})
  const logical =
    (type: string, logicalType: string, write: () => Buffer, more?: object) => () => ({
      schema: {type, logicalType, ...more},
      branch: type,
      write,
    })

  const named = (schema: object, write: () => Buffer): RandomType => {
    const name = `shop.T${names++}`
    return {schema: {name, ...schema}, branch: name, write}
  }

  const scalars: (() => RandomType)[] = [
    plain('null', () => Buffer.alloc(0)),
    plain('boolean', () => Buffer.from([below(2)])),
    plain('int', int),
    plain('long', long),
    plain('float', float(4)),
    plain('double', float(8)),
    plain('string', text),
    plain('bytes', () => avroBytes(bytes(below(7)))),
    logical('int', 'date', int),
    logical('int', 'time-millis', int),
    logical('long', 'unknown', long),
    ...['millis', 'micros', 'nanos'].map((unit) => logical('long', `timestamp-${unit}`, long)),
    logical('long', 'local-timestamp-micros', long),
    logical(
      'bytes',
      'decimal',
      () => avroBytes(Buffer.from([pick([1, 100, 200]), ...bytes(below(10))])),
      {
        precision: 25,
        scale: 2,
      },
    ),
    () => named({type: 'fixed', size: 3}, () => bytes(3)),
    () => named({type: 'fixed', size: 12, logicalType: 'duration'}, () => bytes(12)),
    () => named({type: 'enum', symbols: ['A', 'paid']}, () => avroLong(below(2))),
  ]

  const block = (write: (i: number) => Buffer) => () => {
    const items = times(below(3), write)
    return Buffer.concat([
      ...(items.length > 0 ? [avroLong(items.length)] : []),
      ...items,
      avroLong(0),
    ])
  }

  function createArray(depth: number): RandomType {
    const {schema, write} = create(depth)
    return {schema: {type: 'array', items: schema}, branch: 'array', write: block(write)}
  }

  function createMap(depth: number): RandomType {
    const {schema, write} = create(depth)
    const writeEntry = (i: number) => Buffer.concat([avroBytes(`k${i}`), write()])
    return {schema: {type: 'map', values: schema}, branch: 'map', write: block(writeEntry)}
  }

  function createRecord(depth: number): RandomType {
    const types = times(below(4), () => create(depth))
    const fields = types.map(({schema}, i) => ({name: `f${i}`, type: schema}))
    return named({type: 'record', fields}, () => Buffer.concat(types.map(({write}) => write())))
  }

  function createUnion(depth: number): RandomType {
    const all = times(1 + below(4), () => create(depth)).filter(({branch}) => branch !== 'union')
    const types = [
      ...new Map([pick(scalars)(), ...all].map((type) => [type.branch, type])).values(),
    ]

    const write = () => {
      const type = pick(types)
      return Buffer.concat([avroLong(types.indexOf(type)), type.write()])
    }

    return {schema: types.map(({schema}) => schema), branch: 'union', write}
  }

  function create(depth: number): RandomType {
    if (depth === 0 || below(4) === 0) return pick(scalars)()
    return pick([createArray, createMap, createRecord, createRecord, createUnion, createUnion])(
      depth - 1,
    )
  }

  return create
}
