import {CliError} from '#core/base/errors.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {streamSettings} from '#core/jetstream/api/streams.ts'
import {createStream} from '#core/jetstream/change/send.ts'
import {defaultStreamConfig} from '#core/jetstream/config/stream-fields.ts'
import {publishOne} from '#core/jetstream/publish/one.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {toMessage} from '#core/jetstream/read/stored-message.ts'
import {listSubjects} from '#core/jetstream/read/subjects.ts'
import {decodeHeaders, encodeHeaders, type HeaderList} from '#core/message/headers.ts'
import type {StreamMessage} from '#topics/stream/messages.ts'
import type {Letter} from './letters.ts'
import type {LetterOrigin} from './origin.ts'
import type {RemovalTarget} from './remove.ts'

/**
 * Keeps a message while it is neither in its work queue nor published again. That is necessary if
 * the queue has room for the copy only without the original. The stream is never deleted, because
 * another replay may be using it.
 */
export const HELD_STREAM = 'DEAD_LETTERS_HELD'

// These headers keep the subject, time (ms since the epoch) and headers of the original message.
const SUBJECT_HEADER = 'Dead-Letter-Subject'
const TIME_HEADER = 'Dead-Letter-Time'
/** The original headers are in base64, so that the server does not obey them. */
const HEADERS_HEADER = 'Dead-Letter-Headers'

/** The messages in HELD_STREAM. */
export class HeldMessages {
  private readonly api: JetStreamApi
  /** With the domain, because subjects cross leaf node connections. */
  private readonly prefix: string
  private subjects: Promise<Set<string>> | undefined

  constructor(api: JetStreamApi, domain: string | undefined) {
    this.api = api
    this.prefix = `$DEAD_LETTERS.${domain ?? '_'}`
  }

  /**
   * Creates the stream unless it exists, with the storage of the stream that the messages come
   * from. It also gets the replicas of that stream if both are in the same domain.
   */
  async prepare(
    {api, config: originConfig}: LetterOrigin,
    announcement: Announcement,
  ): Promise<void> {
    if (await ifFound(streamSettings(this.api, HELD_STREAM))) return

    const config = {
      ...defaultStreamConfig(HELD_STREAM),
      description:
        'Messages that nats dead-letters replay has taken out of a full stream and not published yet',
      subjects: [`${this.prefix}.>`],
      discard: 'new',
      storage: originConfig.storage,
      num_replicas: api === this.api ? originConfig.num_replicas : 1,
    }
    await createStream(this.api, {config, open: ['max_bytes', 'num_replicas']}, announcement)
  }

  /**
   * Stores the message of a letter, and reads it back.
   *
   * @throws CliError if the stream does not have it
   */
  async add(letter: Letter, {message, time}: StreamMessage): Promise<RemovalTarget> {
    const subject = this.toSubject(letter)
    const headers: HeaderList = [
      [SUBJECT_HEADER, message.subject],
      [TIME_HEADER, String(Math.floor(time))],
      [HEADERS_HEADER, encodeHeaders(message.headers)?.toString('base64') ?? ''],
    ]
    const {seq} = await publishOne(
      this.api,
      {subject, headers, data: message.data},
      {isInDomain: true},
    )

    const stored = await getMessage(this.api, HELD_STREAM, {seq})
    if (stored?.subject !== subject || Buffer.compare(toMessage(stored).data, message.data) !== 0) {
      throw new CliError(`stream ${HELD_STREAM} did not keep the message`)
    }
    return {api: this.api, stream: HELD_STREAM, sequence: seq}
  }

  /** The message of a letter as it was in its stream, and where it is now. */
  async read(
    letter: Letter,
    origin: LetterOrigin,
  ): Promise<{message: StreamMessage; place: RemovalTarget} | undefined> {
    const subject = this.toSubject(letter)
    this.subjects ??= this.listSubjects()
    if (!(await this.subjects).has(subject)) return undefined

    const stored = await getMessage(this.api, HELD_STREAM, {last_by_subj: subject})
    // An older one is from an earlier stream with the same name. After a restore, the stream is
    // newer than its letters.
    const earliest = Math.min(Date.parse(origin.created ?? ''), Date.parse(letter.given_up))
    if (!stored || Date.parse(stored.time) < earliest) return undefined

    const {headers, data} = toMessage(stored)
    const fields = new Map(headers)
    const block = Buffer.from(fields.get(HEADERS_HEADER) ?? '', 'base64')
    const message = {
      subject: fields.get(SUBJECT_HEADER) ?? '',
      data,
      ...(block.length > 0 && {headers: decodeHeaders(block)}),
    }
    return {
      message: {message, sequence: letter.sequence, time: Number(fields.get(TIME_HEADER))},
      place: {api: this.api, stream: HELD_STREAM, sequence: stored.seq},
    }
  }

  private async listSubjects(): Promise<Set<string>> {
    const subjects = await this.api.ifPermitted((api) => ifFound(listSubjects(api, HELD_STREAM)))
    return new Set(subjects?.map(({name}) => name))
  }

  /** `$DEAD_LETTERS.OUR_DOMAIN.ITS_DOMAIN.STREAM.SEQUENCE`, with `_` for no domain. */
  private toSubject({domain = '_', stream, sequence}: Letter): string {
    return `${this.prefix}.${domain}.${stream}.${sequence}`
  }
}
