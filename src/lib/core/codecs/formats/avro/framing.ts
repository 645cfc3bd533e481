// A body is a plain Avro value, or has one of three frames: the header of Avro's single object
// encoding, the header of Confluent's schema registry, or a container file. A plain value can begin
// with the same bytes as each of them, so such a body may be read in both ways.
import type {Codec} from '../../codec.ts'
import {isContainerFile, readContainer} from './container.ts'
import {computeFingerprint} from './fingerprint.ts'
import {AvroReader} from './reader.ts'
import type {AvroType} from './types.ts'

/** The bytes 0xc3 and 1, and the fingerprint of the schema. */
const SINGLE_OBJECT_BYTES = 10
/** A zero, and the ID of the schema in its registry. */
const CONFLUENT_BYTES = 5

type Note = (text: string) => void

/** The result of one way to read a body. Its notes count only if that way is chosen. */
type Attempt = {value?: unknown; error?: Error; notes: Set<string>}

/**
 * Creates a function that reads a body with or without a frame. If both ways fail, it throws the
 * error that is more likely to name the cause.
 */
export function createBodyReader(type: AvroType): Codec['decode'] {
  let fingerprint: Buffer | undefined
  const readFrom = (body: Buffer, start: number) =>
    attempt((note) => new AvroReader(body.subarray(start), note).readBody(type))

  function readSingleObjectOrPlain(body: Buffer): Attempt {
    fingerprint ??= computeFingerprint(type)
    const found = body.subarray(2, SINGLE_OBJECT_BYTES)
    if (found.equals(fingerprint)) return readFrom(body, SINGLE_OBJECT_BYTES)

    const plain = readFrom(body, 0)
    if (!plain.error) return plain
    const fingerprints = `its fingerprint is ${found.toString('hex')}, not ${fingerprint.toString('hex')}`
    throw new Error(`it is a single object of another schema: ${fingerprints}`)
  }

  /** The container file wins, unless only the plain value can be read. */
  function readContainerOrPlain(body: Buffer): Attempt {
    const container = attempt((note) => readContainer(body, note))
    container.notes.add(
      'is a container file, and is shown as a list of its values, with its own schema',
    )
    const plain = container.error && readFrom(body, 0)
    return plain && !plain.error ? plain : container
  }

  /**
   * The plain value wins if it can be read. It gets a note if the body can also be read with a
   * header that has a usual ID.
   */
  function readConfluentOrPlain(body: Buffer): Attempt {
    const plain = readFrom(body, 0)
    const id = body.readUInt32BE(1)
    if (!plain.error && !isUsualId(id)) return plain

    const framed = readFrom(body, CONFLUENT_BYTES)
    if (plain.error && framed.error && isUsualId(id)) {
      throw new Error(
        `${plain.error.message}; after a header of Confluent for schema ${id}, ${framed.error.message}`,
      )
    }
    if (framed.error) return plain
    plain.notes.add('may begin with a Confluent header, but is decoded without one')
    return plain.error ? framed : plain
  }

  return (body, note) => {
    if (body[0] === 0xc3 && body[1] === 1 && body.length >= SINGLE_OBJECT_BYTES) {
      return acceptOrThrow(readSingleObjectOrPlain(body), note)
    }
    if (body[0] === 0 && body.length >= CONFLUENT_BYTES) {
      return acceptOrThrow(readConfluentOrPlain(body), note)
    }
    if (isContainerFile(body)) return acceptOrThrow(readContainerOrPlain(body), note)
    return new AvroReader(body, note).readBody(type)
  }
}

/** Registries count from 1, that of Confluent Cloud from 100,001. */
const isUsualId = (id: number) => id > 0 && id < 2 ** 20

function attempt(read: (note: Note) => unknown): Attempt {
  const notes = new Set<string>()
  // Many attempts fail, and a stack trace takes longer than reading a body.
  const {stackTraceLimit} = Error
  Error.stackTraceLimit = 0

  try {
    return {value: read((text) => notes.add(text)), notes}
  } catch (error) {
    return {error: error as Error, notes}
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

function acceptOrThrow({value, error, notes}: Attempt, note?: Note): unknown {
  if (error) throw error
  for (const text of notes) note?.(text)
  return value
}
