import type {Integer} from '#core/base/integers.ts'
import {toExact} from './format.ts'
import {Damage} from './input.ts'

/** The five varints that begin an entry. */
export type EntryHead = {
  nameBytes: Integer
  time: bigint
  sequence: Integer
  headerBytes: Integer
  bodyBytes: Integer
}

type Cursor = {data: Buffer; at: number}

/** @throws Damage if a number has more than 64 bits */
export function decodeHead(cursor: Cursor): EntryHead {
  const nameBytes = decodeVarint(cursor)
  const zigzag = BigInt(decodeVarint(cursor))
  const sequence = decodeVarint(cursor)
  const headerBytes = decodeVarint(cursor)
  const bodyBytes = decodeVarint(cursor)
  return {nameBytes, time: (zigzag >> 1n) ^ -(zigzag & 1n), sequence, headerBytes, bodyBytes}
}

/** The first seven bytes have 49 bits, which a number holds exactly. */
const LOW_BYTES = 7
const MAX_VARINT_BYTES = 10

function decodeVarint(cursor: Cursor): Integer {
  let low = 0
  let high = 0
  let factor = 1
  for (let i = 0; i < MAX_VARINT_BYTES; i++) {
    const byte = cursor.data[cursor.at++] ?? 0
    if (i === LOW_BYTES) factor = 1
    if (i < LOW_BYTES) low += (byte & 0x7f) * factor
    else high += (byte & 0x7f) * factor
    factor *= 0x80
    if (byte >= 0x80) continue

    if (high < 2 ** 4) return high * 2 ** 49 + low
    if (high < 2 ** 15) return (BigInt(high) << 49n) | BigInt(low)
    break
  }
  throw new Damage('an entry has a number of more than 64 bits')
}

/** Writes at most MAX_HEAD_BYTES, and returns the position after them. */
export function encodeHead(head: EntryHead, target: Buffer, start: number): number {
  const zigzag = (head.time << 1n) ^ (head.time >> 63n)
  let at = start
  for (const value of [head.nameBytes, zigzag, head.sequence, head.headerBytes, head.bodyBytes]) {
    at = encodeVarint(value, target, at)
  }
  return at
}

function encodeVarint(value: Integer, target: Buffer, start: number): number {
  let at = start
  let rest = toExact(value)
  while (typeof rest === 'bigint' && rest > Number.MAX_SAFE_INTEGER) {
    target[at++] = Number(rest & 0x7fn) | 0x80
    rest >>= 7n
  }

  let small = Number(rest)
  while (small >= 0x80) {
    target[at++] = (small % 0x80) | 0x80
    small = Math.floor(small / 0x80)
  }
  target[at++] = small
  return at
}
