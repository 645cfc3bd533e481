import {gzipSync} from 'node:zlib'
import {describe, expect, test} from 'vitest'
import {gzip} from '#core/codecs/compressions/gzip.ts'
import {s2} from '#core/codecs/compressions/s2.ts'
import {zstd} from '#core/codecs/compressions/zstd.ts'
import {generator} from '#support/random/random.ts'

const MIB = 1024 * 1024

describe('gzip', () => {
  test('returns the body, and refuses more than the limit', () => {
    expect(gzip.decompress(Buffer.from(gzip.compress(Buffer.from('abc'))), 3).toString()).toBe(
      'abc',
    )
    expect(() => gzip.decompress(gzipSync(Buffer.alloc(MIB)), MIB - 1)).toThrow('too large')
  })

  test('reads all members and padding, and refuses other data after them', () => {
    const read = (...rest: Buffer[]) =>
      gzip.decompress(Buffer.concat([gzipSync('ab'), ...rest]), MIB).toString()
    expect(read(gzipSync('cd'), Buffer.alloc(3))).toBe('abcd')
    expect(() => read(Buffer.alloc(1), gzipSync('cd'))).toThrow('data after its end')
  })
})

describe('zstd', () => {
  /**
   * Written by the reference implementation: with the size in the header, and as a stream without
   * it.
   */
  const whole = Buffer.from('KLUv/SAb2QAAeyJvcmRlciI6MTcsInN0YXRlIjoicGFpZCJ9', 'base64')
  const stream = Buffer.from(
    'KLUv/QBYLQEA8Hsib3JkZXIiOjE3LCJsaW5lcyI6WyJhYmMiLDFdfQEAv6RlDA==',
    'base64',
  )
  const blocks = Buffer.from(
    'KLUv/aBAfgUAjAAASG9yZGVyIDE3IAEA9P/MyxFEAAAAAQD9/8wLEEUAAAABAD1+zAsQ',
    'base64',
  )

  test('returns the body', () => {
    expect(zstd.decompress(whole, 64 * MIB).toString()).toBe('{"order":17,"state":"paid"}')
    expect(zstd.decompress(stream, 64 * MIB).toString()).toBe(
      `{"order":17,"lines":[${'"abc",'.repeat(20)}1]}`,
    )
    expect(zstd.decompress(blocks, 64 * MIB).toString()).toBe('order 17 '.repeat(40_000))
  })

  test('refuses more than the limit, in all frames together', () => {
    expect(zstd.decompress(whole, 27)).toHaveLength(27)
    expect(() => zstd.decompress(whole, 26)).toThrow('too large')
    expect(() => zstd.decompress(stream, 100)).toThrow('too large')
    expect(() => zstd.decompress(Buffer.concat([whole, whole]), 53)).toThrow('too large')
  })

  test('reads all frames, and skips those without content', () => {
    const skippable = Buffer.from('532a4d18020000000102', 'hex')
    const text = String(
      zstd.decompress(Buffer.concat([skippable, whole, skippable, stream, whole]), MIB),
    )
    expect(text).toBe([whole, stream, whole].map((frame) => zstd.decompress(frame, MIB)).join(''))
  })

  test('refuses truncated bodies, other data after a frame, and a wrong size', () => {
    for (const frame of [whole, stream, blocks]) {
      for (let end = 1; end < frame.length; end++) {
        expect(() => zstd.decompress(Buffer.concat([whole, frame.subarray(0, end)]), MIB)).toThrow(
          'truncated',
        )
      }
    }

    expect(() => zstd.decompress(Buffer.concat([whole, Buffer.from('more')]), MIB)).toThrow(
      'no frame begins at byte 36',
    )

    for (const size of [26, 28]) {
      expect(() => zstd.decompress(Buffer.from(whole).fill(size, 5, 6), MIB)).toThrow()
    }
  })

  test('reads what it has compressed', () => {
    const body = Buffer.from('order 17 '.repeat(40_000))
    expect(zstd.decompress(Buffer.from(zstd.compress(body)), MIB).equals(body)).toBe(true)
  })

  test('verifies checksums', () => {
    const checked = Buffer.from('KLUv/QRYjQAAUDAxMjM0NTY3ODkBAFK0IAETlaYg', 'base64')
    expect(String(zstd.decompress(checked, MIB))).toBe('0123456789'.repeat(8).slice(0, 79))
    checked[checked.indexOf('5')] = 0
    expect(() => zstd.decompress(checked, MIB)).toThrow('checksum')
  })
})

/** Creates a random S2 block with all kinds of elements. Returns it with the decompressed bytes. */
function randomBlock({below, bytes}: ReturnType<typeof generator>): {
  block: Buffer
  expected: Buffer
} {
  const parts: Buffer[] = []
  let output = bytes(1 + below(59))
  parts.push(Buffer.from([(output.length - 1) << 2]), output)

  let last = 0
  const copy = (offset: number, length: number) => {
    const copied = Buffer.alloc(length)
    for (let i = 0; i < length; i++) {
      copied[i] = i < offset ? output[output.length - offset + i]! : copied[i - offset]!
    }
    output = Buffer.concat([output, copied])
    last = offset
  }

  for (let left = below(12); left > 0; left--) {
    const offset = 1 + below(Math.min(output.length, 60_000))
    const kind = below(last > 0 ? 6 : 4)
    if (kind === 0) {
      const literal = bytes(61 + below(1000))
      const length = literal.length - 1
      parts.push(Buffer.from([61 << 2, length & 255, length >> 8]), literal)
      output = Buffer.concat([output, literal])
    } else if (kind === 1 && offset < 2048) {
      const length = 4 + below(8)
      parts.push(Buffer.from([((offset >> 8) << 5) | ((length - 4) << 2) | 1, offset & 255]))
      copy(offset, length)
    } else if (kind < 4) {
      const length = 1 + below(64)
      const bytes = kind === 2 ? [offset & 255, offset >> 8] : [offset & 255, offset >> 8, 0, 0]
      parts.push(Buffer.from([((length - 1) << 2) | (kind === 2 ? 2 : 3), ...bytes]))
      copy(offset, length)
    } else {
      // A copy with the last offset.
      const [length, code, extra] = [
        [4 + below(5), 0, []] as const,
        [8 + 200, 5, [200]] as const,
        [260 + 513, 6, [1, 2]] as const,
        [65540 + 65537, 7, [1, 0, 1]] as const,
      ][below(4)]!
      parts.push(Buffer.from([((code || length - 4) << 2) | 1, 0, ...extra]))
      copy(last, length)
    }
  }

  const size = output.length
  const head = Buffer.from([
    (size & 127) | 128,
    ((size >> 7) & 127) | 128,
    ((size >> 14) & 127) | 128,
    size >> 21,
  ])
  return {block: Buffer.concat([head, ...parts]), expected: output}
}

describe('s2', () => {
  test('reads random blocks', () => {
    const random = generator(3)
    for (let i = 0; i < 300; i++) {
      const {block, expected} = randomBlock(random)
      expect(s2.decompress(block, 64 * MIB).equals(expected)).toBe(true)
    }
  })

  test('returns what it wrote', () => {
    const random = generator(4)
    for (const length of [0, 1, 65535, 65536, 65537, 200_000]) {
      const body = Buffer.concat([
        Buffer.alloc(length >> 1, 'abcabd'),
        random.bytes(length - (length >> 1)),
      ])
      expect(s2.decompress(Buffer.from(s2.compress(body)), length).equals(body)).toBe(true)
    }
  })

  test('refuses more than the limit, and damaged bodies', () => {
    const body = Buffer.from(s2.compress(Buffer.alloc(1000, 'abcdefg')))
    expect(() => s2.decompress(body, 999)).toThrow('too large')

    // The first 10 bytes are an empty stream.
    for (let end = 11; end < body.length; end++) {
      expect(() => s2.decompress(body.subarray(0, end), MIB)).toThrow()
    }

    for (let at = 14; at < body.length; at++) {
      const damaged = Buffer.from(body)
      damaged[at]! ^= 1
      expect(() => s2.decompress(damaged, MIB)).toThrow()
    }

    expect(() => s2.decompress(Buffer.from([0xff, 0xff, 0xff, 0xff, 0x0f, 0]), 64 * MIB)).toThrow(
      'too large',
    )
  })
})
