import {randomFillSync} from 'node:crypto'
import type {Vary} from '#core/wire/frames.ts'

/** A call of the generator for each small body would take longer than sending it. */
const pool = Buffer.allocUnsafeSlow(64 * 1024)
let used = pool.length

/** Writes random bytes. None are used twice, because compression also finds distant repetitions. */
export function writeRandom(target: Buffer, at: number, size: number): Buffer {
  if (size > pool.length / 4) return randomFillSync(target, at, size)
  if (used + size > pool.length) {
    randomFillSync(pool)
    used = 0
  }
  used += pool.copy(target, at, used, used + size)
  return target
}

/** Gives each message of a template another body. */
export const varyBody =
  (size: number) =>
  ({body}: {body: number}): Vary =>
  (block, at) =>
    writeRandom(block, at + body, size)
