import {MAX_DIGITS, tooManyDigits} from '../limits.ts'

const NUMBER = /^(-?)(\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i

/** The most digits that `toPrecision` returns. */
const MAX_PRECISION = 100

/** A number with all the digits with which it was written: `digits` × 10^`exponent`. */
export class Decimal {
  readonly isNegative: boolean
  /** Without zeros at both ends; empty for 0. */
  readonly digits: string
  readonly exponent: number
  /** As it was written. */
  readonly text: string

  private constructor([text, sign, whole = '', fraction = '', exponent = '0']: RegExpExecArray) {
    const digits = (whole + fraction).replace(/^0+/, '')
    let end = digits.length
    while (digits[end - 1] === '0') end--

    this.text = text
    this.isNegative = sign === '-'
    this.digits = digits.slice(0, end)
    this.exponent = end === 0 ? 0 : Number(exponent) - fraction.length + digits.length - end
  }

  /**
   * Undefined for other text than a number.
   *
   * @throws Error if it has too many digits
   */
  static parse(text: string): Decimal | undefined {
    const match = NUMBER.exec(text)
    if (!match) return undefined
    if ((match[2]?.length ?? 0) + (match[3]?.length ?? 0) > MAX_DIGITS) throw tooManyDigits()
    return new Decimal(match)
  }

  /**
   * A number stands for the digits with which it is printed. Undefined for other values, and for
   * NaN and infinity.
   */
  static from(value: unknown): Decimal | undefined {
    if (value instanceof Decimal) return value
    return typeof value === 'number' || typeof value === 'bigint'
      ? Decimal.parse(String(value))
      : undefined
  }

  /**
   * The number × 10^`scale`; undefined unless that is a whole number of at most `precision` digits.
   */
  toUnscaled(scale: number, precision: number): bigint | undefined {
    if (this.digits === '') return 0n
    const zeros = this.exponent + scale
    if (zeros < 0 || this.digits.length + zeros > precision) return undefined
    return BigInt(`${this.isNegative ? '-' : ''}${this.digits}${'0'.repeat(zeros)}`)
  }

  /**
   * Whether these are digits of a double. Programs print it with as few as possible (0.1), or with
   * a fixed number (0.10000000000000001).
   */
  hasDigitsOf(double: number): boolean {
    if (this.equals(String(double))) return true
    const {length} = this.digits
    return length > 0 && length <= MAX_PRECISION && this.equals(double.toPrecision(length))
  }

  private equals(text: string): boolean {
    const other = Decimal.parse(text)
    return other?.digits === this.digits && other.exponent === this.exponent
  }
}
