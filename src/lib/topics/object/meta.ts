// An object store is a stream (ADR-20). Each object has one message with its metadata, on a subject
// that encodes its name, and its content in chunks, on a subject with the random ID (nuid) of its
// upload. Clients differ in how they encode names and fields, so reading accepts all their forms.
import {posix} from 'node:path'
import {allInOrder} from '#core/base/concurrent.ts'
import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {type Integer, isInteger} from '#core/base/integers.ts'
import {isObject, type Json, toJson, tryJson} from '#core/base/json.ts'
import {toObject} from '#core/base/objects.ts'
import {quote, shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {NoLeaderError} from '#core/jetstream/api/api-error.ts'
import type {StreamSummary} from '#core/jetstream/api/stream-state.ts'
import {requestSubjectsIfSmall} from '#core/jetstream/api/subject-list.ts'
import {OBJECT, toStreamName, withBucketNotFound} from '#core/jetstream/bucket/kind.ts'
import {isDeniedOrAbsent} from '#core/jetstream/read/get-source.ts'
import {type Fetched, Getter} from '#core/jetstream/read/getter.ts'
import {prepareGet} from '#core/jetstream/read/prepare-get.ts'
import {withoutDrive, withSlashes} from '#core/os/platform.ts'

/** The stored metadata of an object (ADR-20). Fields of other clients are kept. */
export type ObjectMeta = Json & {
  name: string
  description?: string
  headers?: {[name: string]: string[]}
  metadata?: {[key: string]: string}
  options?: {max_chunk_size?: number; link?: {bucket: string; name?: string}}
  bucket: string
  nuid: string
  /** Stored as Go's zero time, because clients use the time of the message instead. */
  mtime?: string
  size: Integer
  chunks: Integer
  /** `SHA-256=` and base64url. */
  digest?: string
  deleted?: boolean
}

/** Metadata key with the modification time of the uploaded file (RFC 3339). */
export const MTIME_METADATA_KEY = '_nats.mtime'

/**
 * Metadata with the subject, sequence (`revision`) and time (RFC 3339) of its message. The subject
 * cannot be derived from the name, because clients encode names differently.
 */
export type StoredMeta = {
  subject: string
  meta: ObjectMeta
  revision: Integer
  time: string
  /** The state of the stream, which saves a request when the chunks are read. */
  state?: StreamSummary
}

/** The same, without `meta` if it cannot be read. */
export type StoredMetaOrBroken = Omit<StoredMeta, 'meta'> & {meta?: ObjectMeta}

/** With padding, which the encoding `base64url` of Node omits. */
export const toBase64Url = (bytes: Uint8Array): string =>
  Buffer.from(bytes).toString('base64').replaceAll('+', '-').replaceAll('/', '_')

/**
 * The subject of an object's metadata: its name in padded base64url (ADR-20). Only nats.js encodes
 * it in Latin-1.
 */
export const metaSubject = (
  bucket: string,
  name: string,
  encoding: 'utf8' | 'latin1' = 'utf8',
): string => `$O.${bucket}.M.${toBase64Url(Buffer.from(name, encoding))}`

export const metaSubjectFilter = (bucket: string): string => `$O.${bucket}.M.>`

/** To read or purge the chunks that stored metadata names, use `getCheckedChunkSubject`. */
export const chunkSubject = (bucket: string, nuid: string): string => `$O.${bucket}.C.${nuid}`

const isText = (value: unknown) => typeof value === 'string'
const isCount = (value: unknown) => isInteger(value) && value >= 0
const isNullish = (value: unknown) => value === undefined || value === null
const isLink = (link: unknown) =>
  isObject(link) && isText(link.bucket) && (isNullish(link.name) || isText(link.name))

/** An object cannot be read if one of these fields is invalid after the conversions. */
const CHECKS_BY_FIELD: {[field: string]: (value: unknown) => boolean} = {
  nuid: isText,
  size: isCount,
  chunks: isCount,
  options: (options) => isObject(options) && (isNullish(options.link) || isLink(options.link)),
  deleted: (deleted) => typeof deleted === 'boolean',
}

const toText = (value: unknown) => (isText(value) ? value : toJson(value))
const listNonNull = (object: Json) => Object.entries(object).filter(([, value]) => value !== null)
const convertMap = (map: unknown, convert: (value: unknown) => unknown) =>
  isObject(map)
    ? toObject(listNonNull(map).map(([key, value]) => [key, convert(value)]))
    : undefined

/** Some clients store other types in these fields: Python can store a header without a list. */
const CONVERSIONS_BY_FIELD: {[field: string]: (value: unknown) => unknown} = {
  description: toText,
  digest: toText,
  headers: (headers) => convertMap(headers, (values) => [values].flat().map(toText)),
  metadata: (metadata) => convertMap(metadata, toText),
  options: (options) => (isObject(options) ? options : undefined),
}

/**
 * Reads the metadata of any client; some write null for absent fields. Returns undefined if a field
 * that reading needs is invalid.
 *
 * @param bucket replaces the stored name, which is another one in a copied stream
 */
export function readMeta(body: Uint8Array, bucket: string): ObjectMeta | undefined {
  const value = tryJson(Buffer.from(body).toString())
  if (!isObject(value) || typeof value.name !== 'string') return undefined

  // `bucket` is among the defaults only to be the first field if the stored metadata lacks it.
  const defaults = Object.entries({bucket, nuid: '', size: 0, chunks: 0})
  const meta = toObject([...defaults, ...listNonNull(value)])
  meta.bucket = bucket
  for (const [field, convert] of Object.entries(CONVERSIONS_BY_FIELD)) {
    if (meta[field] !== undefined) meta[field] = convert(meta[field])
  }

  const isValid = Object.entries(CHECKS_BY_FIELD).every(
    ([field, test]) => meta[field] === undefined || test(meta[field]),
  )
  return isValid ? (meta as ObjectMeta) : undefined
}

/** Whether there is metadata that is not a delete marker. Broken metadata counts. */
export const isNameInUse = (stored: StoredMetaOrBroken | undefined) =>
  stored !== undefined && !stored.meta?.deleted

/**
 * The newest metadata of a name, whichever client has encoded it; undefined if there is none.
 *
 * @param mayBeNew set it if the name is probably not in use. All encodings are then tried at once,
 *   and not only after the usual one is found missing.
 * @throws NotFoundError (3) for a missing bucket
 */
export async function findStored(
  api: JetStreamApi,
  bucket: string,
  name: string,
  {mayBeNew = false} = {},
): Promise<StoredMetaOrBroken | undefined> {
  const findOthers = () => findOnOtherSubjects(api, bucket, name)
  const [onUsualSubject, othersInAdvance] = await allInOrder([
    getMetaBySubject(api, bucket, metaSubject(bucket, name)),
    mayBeNew ? findOthers() : undefined,
  ])
  if (isNameInUse(onUsualSubject)) return onUsualSubject

  const onOtherSubjects = othersInAdvance ?? (await findOthers())
  // In this order: an object on another subject, a delete marker on the usual one, another marker.
  return onOtherSubjects.find(isNameInUse) ?? onUsualSubject ?? onOtherSubjects[0]
}

/** Looks for the name without padding, in standard base64, with underscores, and in Latin-1. */
async function findOnOtherSubjects(api: JetStreamApi, bucket: string, name: string) {
  const usualSubject = metaSubject(bucket, name)
  const subjects = new Set([
    usualSubject.replace(/=+$/, ''),
    `$O.${bucket}.M.${Buffer.from(name).toString('base64')}`,
    metaSubject(bucket, name.replaceAll(/[. ]/g, '_')),
  ])
  subjects.delete(usualSubject)

  // A user may be permitted to get only some objects, so ask first whether the subject exists.
  const lookups = [...subjects].map(async (subject) => {
    try {
      const {total} = await requestSubjectsIfSmall(
        api.asOptional,
        toStreamName(OBJECT, bucket),
        subject,
      )
      const stored = total > 0 ? await getMetaBySubject(api.asOptional, bucket, subject) : undefined
      // The subject can belong to another name: `a_b` instead of `a.b`.
      return stored?.meta?.name === name ? stored : undefined
    } catch (error) {
      if (!isDeniedOrAbsent(api, error) && !(error instanceof NoLeaderError)) throw error
      return undefined
    }
  })
  const isLatin1ButNotAscii = /^[\0-\xff]*[\x80-\xff][\0-\xff]*$/.test(name)
  if (isLatin1ButNotAscii) {
    lookups.unshift(findInLatin1(api, bucket, name))
  }
  return (await Promise.all(lookups)).filter((stored) => stored !== undefined)
}

/** The subject can belong to another name: `Ã©` in Latin-1 has the same bytes as `é` in UTF-8. */
async function findInLatin1(api: JetStreamApi, bucket: string, name: string) {
  const stored = await getMetaBySubject(api, bucket, metaSubject(bucket, name, 'latin1'))
  const hasOtherName = stored?.meta !== undefined && stored.meta.name !== name
  return hasOtherName ? undefined : stored
}

/** The newest metadata on a subject; undefined if there is none. */
export async function getMetaBySubject(
  api: JetStreamApi,
  bucket: string,
  subject: string,
): Promise<StoredMetaOrBroken | undefined> {
  const prepared = prepareGet(api, toStreamName(OBJECT, bucket), {last_by_subj: subject})
  const {state, get} = await withBucketNotFound(OBJECT, bucket, prepared)
  const stored = await withBucketNotFound(OBJECT, bucket, get())
  return stored && {...toStored(bucket, subject, stored), state}
}

/**
 * Like `findStored`, for commands that send many requests: it tries only the usual subject, and
 * does not request the state of the stream. A `Getter` without that state asks the leader first,
 * except with --minimal-requests.
 */
export async function findStoredAtLeader(
  api: JetStreamApi,
  bucket: string,
  name: string,
): Promise<StoredMetaOrBroken | undefined> {
  const subject = metaSubject(bucket, name)
  const getter = new Getter({api, stream: toStreamName(OBJECT, bucket)})
  const stored = await withBucketNotFound(OBJECT, bucket, getter.get({last_by_subj: subject}))
  return stored && toStored(bucket, subject, stored)
}

function toStored(bucket: string, subject: string, {frame, delivered, time}: Fetched) {
  return {subject, meta: readMeta(frame.body, bucket), revision: delivered.sequence, time}
}

/** The name of an object by the subject of its metadata. */
export const decodeName = (subject: string) =>
  Buffer.from(subject.slice(subject.lastIndexOf('.') + 1), 'base64url').toString()

/**
 * The error (9) for metadata that cannot be read.
 *
 * @param result the readable part
 */
export function createBrokenMetadataError(
  bucket: string,
  broken: [StoredMetaOrBroken, ...StoredMetaOrBroken[]],
  result?: unknown,
): CliError {
  const names = broken.map(({subject}) => quote(decodeName(subject)))
  return new CliError(`the metadata of ${names.join(', ')} in bucket ${bucket} cannot be read`, {
    exitCode: ExitCode.Partial,
    hint: `to see it, run: ${shellLine`nats stream get ${toStreamName(OBJECT, bucket)} --last-for ${broken[0].subject}`}`,
    result,
  })
}

/** In bytes. In base64, the name must fit into a protocol line together with a reply subject. */
const MAX_NAME_LENGTH = 2800

/** The object name for a file: its normalized path. */
export const nameOfFile = (path: string): string =>
  posix.normalize(withoutDrive(withSlashes(path))).replace(/(?<=.)\/$/, '')

/** @throws UsageError for a name that is empty or too long for a subject */
export function checkObjectName(name: string): string {
  if (name === '') throw new UsageError('the name of the object is empty')
  if (Buffer.byteLength(name) <= MAX_NAME_LENGTH) return name
  throw new UsageError(
    `the name of the object is too long: ${quote(name)} has more than ${MAX_NAME_LENGTH} bytes`,
  )
}
