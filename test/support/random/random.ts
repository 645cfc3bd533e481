import {toInteger} from '#core/base/integers.ts'

/** Creates random values that are the same for the same seed. */
export function generator(seed: number) {
  let state = seed
  /**
   * An integer from 0 to `limit - 1`
   * (https://en.wikipedia.org/wiki/Lehmer_random_number_generator).
   */
  const below = (limit: number): number => {
    state = (state * 48271) % 0x7fffffff
    return state % limit
  }

  const bytes = (length: number) => Buffer.from(Array.from({length}, () => below(256)))
  const integer = () => toInteger(bytes(8).readBigInt64LE() >> BigInt(below(64)))
  const number = () => below(1e6) / 64
  const text = () =>
    Array.from({length: below(12)}, () => 'aZ0 "\\é中😀\n'.match(/./gsu)![below(11)] ?? '').join('')

  const value = (depth: number): unknown => {
    const simple = [() => null, () => below(2) === 0, integer, number, text]
    const nested = [
      () => Array.from({length: below(5)}, () => value(depth - 1)),
      () =>
        Object.fromEntries(
          Array.from({length: below(5)}, (_, i) => [`k${i}${text()}`, value(depth - 1)]),
        ),
    ]

    const kinds = depth > 0 ? [...simple, ...nested, ...nested] : simple
    return kinds[below(kinds.length)]!()
  }

  return {below, bytes, integer, number, text, value}
}
