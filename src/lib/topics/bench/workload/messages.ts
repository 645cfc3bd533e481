// Identifies the messages of a benchmark by the first bytes of their bodies, so that receivers can
// count losses and duplicates. `latency` writes a short mark, because its client receives its own
// messages. `pubsub` and `js pubsub` write a stamp, which also has the publisher and a time.

import {MARK_BYTES, STAMP_BYTES} from '../plan/plan.ts'

/** A mark is the hash of the run and the index of the message, with 4 bytes each. */
export function writeMark(block: Buffer, at: number, runHash: number, index: number): void {
  block.writeUInt32LE(runHash, at)
  block.writeUInt32LE(index, at + 4)
}

/** The index in the mark of a body; undefined if the message is not of this run. */
export const readMarkedIndex = (
  chunk: Buffer,
  start: number,
  end: number,
  runHash: number,
): number | undefined =>
  end - start >= MARK_BYTES && chunk.readUInt32LE(start) === runHash
    ? chunk.readUInt32LE(start + 4)
    : undefined

/** `index` counts the messages of the publisher from 0, and `time` is when the latency starts. */
type Stamp = {runHash: number; publisher: number; index: number; time: number}

/**
 * A stamp has 4 bytes each for the run and the publisher, 8 each for index and time, and
 * STAMP_MAGIC.
 */
export function writeStamp(
  block: Buffer,
  at: number,
  {runHash, publisher, index, time}: Stamp,
): void {
  block.writeUInt32LE(runHash, at)
  block.writeUInt32LE(publisher, at + 4)
  block.writeDoubleLE(index, at + 8)
  block.writeDoubleLE(time, at + 16)
  block.writeUInt32LE(STAMP_MAGIC, at + 24)
}

/** Whether a body has a stamp of this run. */
export const isStamp = (chunk: Buffer, start: number, end: number, runHash: number): boolean =>
  end - start >= STAMP_BYTES &&
  chunk.readUInt32LE(start + 24) === STAMP_MAGIC &&
  chunk.readUInt32LE(start) === runHash

export const readPublisher = (chunk: Buffer, start: number) => chunk.readUInt32LE(start + 4)
export const readIndex = (chunk: Buffer, start: number) => chunk.readDoubleLE(start + 8)
export const readTime = (chunk: Buffer, start: number) => chunk.readDoubleLE(start + 16)

/** `NATS` in ASCII. It makes it less likely that an unrelated body is taken for a stamp. */
const STAMP_MAGIC = 0x4e415453

/**
 * The hash (FNV-1a) that identifies a run of a benchmark in its messages.
 *
 * @param run from 0; -1 is the warm-up
 */
export function toRunHash(id: string, run: number): number {
  let hash = 2166136261
  for (const letter of `${id}/${run}`) hash = Math.imul(hash ^ letter.charCodeAt(0), 16777619)
  return hash >>> 0
}

/** The indexes of the messages that have arrived from one publisher, with one bit for each. */
export class ReceivedNumbers {
  count = 0
  private bits = new Uint8Array(1024)

  /** Returns false for a duplicate. */
  add(index: number): boolean {
    const at = index >>> 3
    if (at >= this.bits.length) {
      const more = new Uint8Array(Math.max(2 * this.bits.length, at + 1))
      more.set(this.bits)
      this.bits = more
    }

    const bit = 1 << (index & 7)
    if (this.bits[at]! & bit) return false

    this.bits[at]! |= bit
    this.count++
    return true
  }
}
