import {expect, test} from 'vitest'
import {minus, parseInteger, plus, toInteger} from '#core/base/integers.ts'

test.each([2n ** 53n - 3n, 10n ** 19n - 3n, 10_000_000_000_000_001_997n, 2n ** 64n - 9n])(
  'counting from %s is exact',
  (start) => {
    let value = toInteger(start)
    for (let step = 1n; step <= 8n; step++) {
      value = plus(value, 1)
      expect(BigInt(value)).toBe(start + step)
      expect(String(value)).toBe(String(start + step))
      expect(parseInteger(String(start + step))).toBe(value)
      expect(minus(value, toInteger(start))).toBe(Number(step))
    }
  },
)
