// The clients of `bench kv` and `bench object`. Keys and objects are named with numbers. A client
// has a range of message numbers, `share.count` from `share.first`, and `createKeyChooser` turns
// these into names. A key needs only one message, so keys use the fast `Exchange`. Objects use the
// code of `nats object`.

import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {OBJECT, toStreamName} from '#core/jetstream/bucket/kind.ts'
import {decodeHeaders} from '#core/message/headers.ts'
import {forwardTo} from '#core/output/reporter.ts'
import {type FrameMessage, writeDigits} from '#core/wire/frames.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {findMeta, ObjectNotFound} from '#topics/object/find.ts'
import {findStoredAtLeader} from '#topics/object/meta.ts'
import {putObject} from '#topics/object/put.ts'
import {readObject} from '#topics/object/read.ts'
import type {BlockPool, UploadBlock, UploadSource} from '#topics/object/source.ts'
import {clock} from '../measure/clock.ts'
import {randomBelow} from '../plan/subjects.ts'
import type {ClientRun} from './client.ts'
import {type Dialogue, Exchange, isNoResponders} from './exchange.ts'
import {type GetReply, readDirectReply, readGetReply} from './get.ts'
import {judgeAck} from './js-publish.ts'
import {varyBody, writeRandom} from './random-bytes.ts'
import type {Layout} from './templates.ts'
import {getBody, type Workload, type WorkloadOptions} from './workload.ts'

/** @param keyCount how many exist; a run that ends by time starts again after the last one */
function createKeyChooser(
  {plan, client, member}: WorkloadOptions<'bucket'>,
  keyCount = Infinity,
): (messageNumber: number) => number {
  const {randomize: randomKeyCount} = plan.bucket
  if (randomKeyCount) return (messageNumber) => randomBelow(randomKeyCount, messageNumber)
  return (messageNumber) => {
    const {first, count} = client.currentRun.share
    if (count < Infinity) return messageNumber
    // Without a number of messages the clients take turns: of 3 clients, the first has 0, 3, 6, …
    const turn = messageNumber - first
    return (turn * plan.clients + member.client) % Math.max(1, keyCount)
  }
}

type KeyMessages = {
  createMessage(key: string): FrameMessage
  /** Whether the key is at the end of a JSON body, not of the subject. */
  isKeyInBody?: boolean
  /** Returns the bytes to count for an answer, `again` to retry, or an error. */
  judge: Dialogue['judge']
}

/**
 * Sends messages for keys, one at a time. A message is encoded once for each length of a key, with
 * zeros in place of the key. Before each send, the digits of `currentKey` are written over those.
 */
function createKeyWorkload(
  {plan, client}: WorkloadOptions,
  keyOf: (messageNumber: number) => number,
  messages: KeyMessages,
): Workload {
  const {createMessage, isKeyInBody, judge} = messages
  const exchange = new Exchange(client, plan, {window: 1, isAnsweredOnce: true})
  const encodersByKeyLength: Dialogue['make'][] = []
  /** `make` sets it, and the encoder that `make` then calls reads it. */
  let currentKey = 0

  const createEncoder = (digits: number) => {
    const message = createMessage('0'.repeat(digits))
    const createKeyWriter = ({body, subjectEnd}: Layout) => {
      const keyEnd = isKeyInBody ? body + message.data.length - '"}'.length : subjectEnd
      return (block: Buffer, messageStart: number) =>
        writeDigits(block, messageStart + keyEnd, digits, currentKey)
    }
    const bodyWriters = plan.randomPayload ? [varyBody(message.data.length)] : []
    return exchange.prepareMessages({message, vary: [createKeyWriter, ...bodyWriters]}).make
  }

  const make: Dialogue['make'] = (messageNumber, count) => {
    currentKey = keyOf(messageNumber)
    const digits = String(currentKey).length
    encodersByKeyLength[digits] ??= createEncoder(digits)
    return encodersByKeyLength[digits](messageNumber, count)
  }

  return {work: (run) => exchange.run(run, {make, judge, bytes: plan.size})}
}

export function putKeys(options: WorkloadOptions<'bucket'>): Workload {
  const {plan, client} = options
  const body = getBody(options)
  const {isForeign, prefix} = client.api

  // Buckets of other domains and accounts are reached through the API prefix (ADR-8, ADR-19).
  const subject = `${isForeign ? `${prefix}.` : ''}$KV.${plan.bucket.name}.`
  return createKeyWorkload(options, createKeyChooser(options), {
    createMessage: (key) => ({subject: subject + key, data: body}),
    judge: (frame) => judgeAck(frame, body.length),
  })
}

/** `bench kv get`: uses direct gets if the bucket allows them. */
export function getKeys(options: WorkloadOptions<'bucket'>): Workload {
  const {plan, client, facts} = options
  const {prefix} = client.api
  const {direct, values: keyCount} = facts
  const {name} = plan.bucket

  return createKeyWorkload(options, createKeyChooser(options, keyCount), {
    isKeyInBody: !direct,
    createMessage(key) {
      const subject = `$KV.${name}.${key}`
      return direct
        ? {subject: `${prefix}.DIRECT.GET.KV_${name}.${subject}`, data: Buffer.alloc(0)}
        : {
            subject: `${prefix}.STREAM.MSG.GET.KV_${name}`,
            data: Buffer.from(`{"last_by_subj":"${subject}"}`),
          }
    },
    judge(frame) {
      if (isNoResponders(frame)) return 'again'

      const reply = direct ? readDirectReply(frame) : readGetReply(frame)
      if ('bytes' in reply) {
        return isDeleted(frame, reply) ? new Error('key is deleted') : reply.bytes
      }

      const {status, description} = reply
      return new Error(
        status === 404
          ? 'key not found'
          : `the bucket returned an error: ${description} (${status})`,
      )
    },
  })
}

/** Whether a value is a delete marker (ADR-8, ADR-48), by the headers that it was stored with. */
function isDeleted(frame: Frame, {message, bytes}: Exclude<GetReply, {status: number}>): boolean {
  const encodedHeaders = message?.hdrs
  // A direct get has no `message`. Its `bytes` exceed the body if there are stored headers.
  const hasStoredHeaders = message ? Boolean(encodedHeaders) : bytes !== frame.end - frame.start
  if (!hasStoredHeaders) return false
  const headers = decodeHeaders(
    encodedHeaders ? Buffer.from(encodedHeaders, 'base64') : frame.headers,
  )
  return headers.some(([name]) => name === 'KV-Operation' || name === 'Nats-Marker-Reason')
}

/** `bench object put`: one object at a time, with its metadata (ADR-20). */
export function putObjects(options: WorkloadOptions<'bucket'>): Workload {
  const {plan, client, reporter} = options
  const {size, bucket} = plan
  const {name: bucketName, chunkSize} = bucket
  const source = createSource(plan)

  // Replacing an object deletes its chunks, which needs proof that the user was warned. The command
  // has warned already, but cannot pass its announcement to threads and agents.
  const announcement = Announcement.forOwnData(toStreamName(OBJECT, bucketName))
  return createObjectWorkload(
    options,
    createKeyChooser(options),
    async ({cancelled, tally}, name) => {
      const before = await findStoredAtLeader(client.api, bucketName, name)
      await putObject(
        client.api,
        source,
        {bucket: bucketName, name, chunkSize, before},
        {
          announcement,
          signal: cancelled,
          progress: (stored) => tally.showPartialProgress(stored / size),
          // Each notice counts as a retry, because an upload gives one when it starts over.
          reporter: forwardTo((notice) => {
            tally.retries++
            reporter.report(notice)
          }),
        },
      )
      return size
    },
  )
}

/** `bench object get`: one object at a time, with verified digests. */
export function getObjects(options: WorkloadOptions<'bucket'>): Workload {
  const {plan, client, reporter, facts} = options
  const sink = {write() {}, busy: undefined}
  const keyOf = createKeyChooser(options, facts.values)
  return createObjectWorkload(options, keyOf, async ({cancelled, tally}, name) => {
    const stored = await findMeta(client.api, plan.bucket.name, name)
    const size = Number(stored.meta.size)
    const progress = (read: number) => tally.showPartialProgress(size > 0 ? read / size : 0)
    await readObject(client.api, stored, sink, {}, {signal: cancelled, reporter, progress})
    return size
  })
}

/**
 * Transfers objects, one at a time. The last one is completed after the time is up.
 *
 * @param transfer returns the size of the object
 */
function createObjectWorkload(
  {client}: WorkloadOptions,
  keyOf: (messageNumber: number) => number,
  transfer: (run: ClientRun, name: string) => Promise<number>,
): Workload {
  /** Tries again after a reconnect, because responses were lost with the connection. */
  async function transferWithRetries(run: ClientRun, name: string): Promise<number> {
    for (;;) {
      const {reconnects} = client
      try {
        return await transfer(run, name)
      } catch (error) {
        if (run.isOver || (client.isConnected && client.reconnects === reconnects)) throw error
        run.tally.retries++
        await client.whenConnected(run)
      }
    }
  }

  return {
    async work(run) {
      const {share, tally} = run
      for (let i = 0; i < share.count && !run.isOver; i++) {
        const startedAt = clock()
        tally.sent++
        try {
          const bytes = await transferWithRetries(run, String(keyOf(share.first + i)))
          tally.latencies.record(clock() - startedAt)
          tally.addMessages(1, bytes)
        } catch (error) {
          if (run.cancelled.aborted) break
          const isMissing = error instanceof ObjectNotFound
          tally.addErrors(1, isMissing ? new Error('object not found') : error)
        }
      }
    },
  }
}

const createSource = ({size, randomPayload}: WorkloadOptions['plan']): UploadSource => ({
  what: 'an object',
  isRepeatable: true,
  size,
  async *read(blocks: BlockPool): AsyncGenerator<UploadBlock> {
    for (let left = size; left > 0;) {
      const block = blocks.take()
      block.size = Math.min(left, block.buffer.length)
      if (randomPayload) writeRandom(block.buffer, 0, block.size)
      else block.buffer.fill(0, 0, block.size)
      left -= block.size
      yield block
    }
  },
  [Symbol.asyncDispose]: async () => {},
})
