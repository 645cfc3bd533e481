import type {Codec} from '../../codec.ts'
import {isContainerFile, readContainer} from './container.ts'
import {computeFingerprint} from './fingerprint.ts'
import {AvroReader} from './reader.ts'
import type {AvroType} from './types.ts'

/** Two bytes, and the fingerprint of the schema. */
const SINGLE_OBJECT_BYTES = 10
/** A zero, and the ID of the schema in its registry. */
const CONFLUENT_BYTES = 5

type Note = (text: string) => void

/** The result of one way to read a body. Its notes count only if that way is chosen. */
type Attempt = {value?: unknown; error?: Error; notes: Set<string>}

/**
 * Creates a function that reads a plain value, a single object, a container file, or a value after
 * the header of Confluent. A plain value can begin like each of the others, so it is always tried,
 * too.
 */
export function createBodyReader(type: AvroType): Codec['decode'] {
  let fingerprint: Buffer | undefined
  const readFrom = (body: Buffer, start: number) =>
    attempt((note) => new AvroReader(body.subarray(start), note).readBody(type))

  function readSingleObject(body: Buffer): Attempt {
    fingerprint ??= computeFingerprint(type)
    const found = body.subarray(2, SINGLE_OBJECT_BYTES)
    if (found.equals(fingerprint)) return readFrom(body, SINGLE_OBJECT_BYTES)

    const plain = readFrom(body, 0)
    if (!plain.error) return plain
    const fingerprints = `its fingerprint is ${found.toString('hex')}, not ${fingerprint.toString('hex')}`
    throw new Error(`it is a single object of another schema: ${fingerprints}`)
  }

  function readWithOwnSchema(body: Buffer): Attempt {
    const container = attempt((note) => readContainer(body, note))
    container.notes.add(
      'is a container file, and is shown as a list of its values, with its own schema',
    )
    const plain = container.error && readFrom(body, 0)
    return plain && !plain.error ? plain : container
  }

  function readAfterZero(body: Buffer): Attempt {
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
      return accept(readSingleObject(body), note)
    }
    if (body[0] === 0 && body.length >= CONFLUENT_BYTES) return accept(readAfterZero(body), note)
    if (isContainerFile(body)) return accept(readWithOwnSchema(body), note)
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

function accept({value, error, notes}: Attempt, note?: Note): unknown {
  if (error) throw error
  for (const text of notes) note?.(text)
  return value
}
