// The data of an object are its chunks: messages on one subject. Its metadata has their number,
// total size and digest. A `Receiver` gets each chunk in `message`, which returns true to stop.
import {createHash, type Hash} from 'node:crypto'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {OBJECT, toStreamName} from '#core/jetstream/bucket/kind.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import {decodeHeaders, omittedSize} from '#core/message/headers.ts'
import {counted} from '#core/output/human.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {getCheckedChunkSubject} from './chunks.ts'
import {readDigest} from './digest.ts'
import {findStored, type ObjectMeta, type StoredMeta} from './meta.ts'

/** Receives the bytes of an object, which are only valid during the call. */
export interface ChunkSink {
  write(bytes: Buffer): void
  /** Pending while the sink accepts no more bytes. Rejects if writing fails. */
  readonly busy?: Promise<void> | undefined
}

/** The bytes and chunks that were read from the start of an object, and the last one's sequence. */
export type ReadProgress = {size: number; chunks: number; sequence: Integer}
export type Resumed = {progress: ReadProgress; hash: Hash}

export type ReadHooks = {
  signal: AbortSignal
  reporter: Reporter
  /** @param size bytes read so far */
  progress?(size: number): void
}

/** The chunks do not agree with the metadata. */
export class CorruptError extends CliError {
  constructor(message: string, hint?: string) {
    super(message, {exitCode: ExitCode.Partial, hint})
  }
}

/** The object was replaced while it was read. */
export class ReplacedError extends CliError {}

/** The object was deleted while it was read. */
export class DeletedError extends CliError {}

/**
 * Reads the chunks of an object in order, and verifies their number, their size and, unless
 * `ignoreDigest` is set, their digest.
 *
 * @param resumed the part that was read before, with its hash
 * @throws CorruptError (9); ReplacedError (9); DeletedError (9); the reason of the signal; as readSlice
 */
export async function readObject(
  api: JetStreamApi,
  stored: StoredMeta,
  sink: ChunkSink,
  {ignoreDigest, resumed}: {ignoreDigest?: boolean; resumed?: Resumed},
  {signal, reporter, progress: onProgress = () => {}}: ReadHooks,
): Promise<void> {
  const {meta} = stored
  const hash = resumed?.hash ?? createHash('sha256')
  const alreadyRead = resumed?.progress ?? {size: 0, chunks: 0, sequence: 0}
  let {size, chunks} = alreadyRead
  const receiver: Receiver = {
    message: ({body}) => {
      hash.update(body)
      sink.write(body)
      size += body.length
      chunks++
      const shouldStop = chunks >= meta.chunks || size > meta.size
      return shouldStop
    },
    // Called after each read of the socket, not for each chunk of the object.
    chunk: () => onProgress(size),
    get busy() {
      return sink.busy
    },
  }
  if (chunks < meta.chunks) {
    await readChunks(api, stored, alreadyRead.sequence, receiver, {signal, reporter})
  }
  signal.throwIfAborted()

  const corruption =
    findSizeError(meta, size, chunks) ?? (ignoreDigest ? undefined : findDigestError(meta, hash))
  if (!corruption) return

  // Chunks are also missing if somebody has deleted or replaced the object meanwhile.
  const current = await findStored(api, meta.bucket, meta.name)
  const describe = (change: string) =>
    `${meta.bucket} > ${meta.name} was ${change} while it was read`
  const options = {exitCode: ExitCode.Partial}
  if (!current || current.meta?.deleted) throw new DeletedError(describe('deleted'), options)
  if (current.meta && current.meta.nuid !== meta.nuid) {
    throw new ReplacedError(describe('replaced'), options)
  }
  throw corruption
}

/**
 * Finds the last complete chunk in the first `availableBytes` of an object. Only the sizes of
 * chunks are read.
 */
export async function findResumePoint(
  api: JetStreamApi,
  stored: StoredMeta,
  availableBytes: number,
  hooks: ReadHooks,
) {
  const complete: ReadProgress = {size: 0, chunks: 0, sequence: 0}
  const message: Receiver['message'] = (frame, {sequence}) => {
    const chunkSize = omittedSize(decodeHeaders(frame.headers))
    const isAvailable = chunkSize !== undefined && complete.size + chunkSize <= availableBytes
    if (!isAvailable) return true
    complete.size += chunkSize
    complete.chunks++
    complete.sequence = sequence
    return complete.chunks >= stored.meta.chunks
  }

  await readChunks(api, stored, 0, {message}, hooks, {headersOnly: true})
  hooks.signal.throwIfAborted()
  return complete
}

/** @param afterSequence 0 to read all chunks */
async function readChunks(
  api: JetStreamApi,
  {meta, revision, state}: StoredMeta,
  afterSequence: Integer,
  receiver: Receiver,
  {signal, reporter}: ReadHooks,
  {headersOnly = false} = {},
): Promise<void> {
  const subject = getCheckedChunkSubject(meta)
  if (!subject) return

  const stream = toStreamName(OBJECT, meta.bucket)
  // `revision` is the sequence of the metadata, which is stored after the last chunk.
  const range = {start: {sequence: plus(afterSequence, 1)}, end: revision, state}
  await readSlice(api, {stream, subjects: [subject], ...range, headersOnly}, receiver, {
    reporter,
    interrupt: signal,
  })
}

function findSizeError(
  {bucket, name, ...meta}: ObjectMeta,
  size: number,
  chunks: number,
): CorruptError | undefined {
  const object = `${bucket} > ${name}`
  if (chunks < meta.chunks) {
    return new CorruptError(
      `${object} has lost chunks: found ${chunks} of ${counted(meta.chunks, 'chunk')}`,
    )
  }
  if (size === meta.size) return undefined
  return new CorruptError(
    `${object} is damaged: its chunks have ${size} bytes, its metadata says ${meta.size}`,
  )
}

function findDigestError({bucket, name, digest}: ObjectMeta, hash: Hash): CorruptError | undefined {
  const expected = readDigest(digest)
  const found = hash.digest()
  if (expected?.equals(found)) return undefined

  const unreadable = digest ? JSON.stringify(digest) : 'none'
  const wanted = expected ? `SHA-256 ${expected.toString('hex')}` : unreadable
  return new CorruptError(
    `digest mismatch for ${bucket} > ${name}: expected ${wanted}, found SHA-256 ${found.toString('hex')}`,
    'use --ignore-digest to accept it: old clients stored wrong digests',
  )
}

/**
 * Runs `read` with a sink that writes to stdout, or to another pipe or device. What was written
 * before an error is kept.
 */
export async function writeOutput(read: (sink: ChunkSink) => Promise<void>, fd = 1): Promise<void> {
  const output = new OutputStream(fd, {isBinary: true})
  const sink: ChunkSink = {
    write: (bytes) => output.write(bytes),
    get busy() {
      // The reader checks `busy` after each batch of messages. That is the moment to schedule a
      // write, so that the output does not wait until a block is full.
      output.commit()
      return output.busy
    },
  }
  await Promise.race([read(sink), output.failed]).finally(() => output.end())
}
