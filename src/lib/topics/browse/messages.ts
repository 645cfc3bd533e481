import {NotFoundError} from '#core/base/errors.ts'
import {type Integer, minus, plus} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import type {Decoder} from '#core/codecs/decoder.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {hasNoGaps, type StreamSummary, stateFromLeader} from '#core/jetstream/api/stream-state.ts'
import {checkPosition} from '#core/jetstream/read/check-sequence.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {startOfLast} from '#core/jetstream/read/last.ts'
import {byServerClock, type Position, parsePosition} from '#core/jetstream/read/position.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import {toMessage} from '#core/jetstream/read/stored-message.ts'
import {checkSubject} from '#core/message/subject.ts'
import {bytes, dateTime, formatNumber} from '#core/output/human.ts'
import {renderList} from '#core/output/layout/list.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {Styles, Text} from '#core/output/sanitize.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {compileMatcher} from '#topics/stream/grep.ts'
import {renderItem, toStreamMessage} from '#topics/stream/messages.ts'
import {readable, TextView} from './text.ts'
import {
  type BrowsePage,
  createPage,
  formatCommandLine,
  getScrollDistance,
  type KeyAction,
  type Prompt,
  type Size,
  type View,
} from './view.ts'

/** Characters of a body in the list. */
const PREVIEW = 200

type Row = {sequence: Integer; time: number; subject: string; size: number; body: string}

/**
 * Which messages are visible: the newest, the next ones of a consumer, those from a position on, or
 * those before a sequence.
 */
type Place = 'newest' | 'next' | {from: Position} | {before: Integer}

type Options = {
  /** Only messages on these subjects. */
  subjects?: string[]
  /**
   * Returns the first sequence that a consumer may not have processed. The messages from there on
   * are shown first.
   */
  next?: () => Promise<Integer>
}

/** The messages of a stream. It reads only the visible ones. */
export class MessageView implements View {
  private readonly api: JetStreamApi
  private readonly decoder: Decoder
  private readonly stream: string
  /** Undefined until the first `load` is complete. */
  private rows: Row[] | undefined
  /** Whether nothing was read since the last `goTo`, or at all. */
  private isStale = true
  /** The index of the selected row. */
  private selected = 0
  private place: Place
  private readonly options: Options
  /** The subject that the user typed, or ''. It replaces `options.subjects`. */
  private subject = ''
  /** What the rows were read for, as JSON. `load` reads again if that changes, or after `goTo`. */
  private loadedKey = ''
  private lastSearch = ''

  constructor(api: JetStreamApi, decoder: Decoder, stream: string, options: Options = {}) {
    this.api = api
    this.decoder = decoder
    this.stream = stream
    this.options = options
    this.place = options.next ? 'next' : 'newest'
  }

  private get selectedRow(): Row | undefined {
    return this.isStale ? undefined : this.rows?.[this.selected]
  }

  private get subjects(): string[] {
    return this.subject ? [this.subject] : (this.options.subjects ?? [])
  }

  get isReady(): boolean {
    return !this.isStale
  }

  get caption(): string {
    const {subjects} = this
    return subjects.length > 0 ? `on ${subjects.join(', ')}` : ''
  }

  get empty(): string {
    if (this.subject) return `No message is on ${this.subject}. Press / to change the subject.`
    if (this.place === 'next') return 'All messages of this consumer are processed.'
    return 'There are no messages yet. Press a to publish one.'
  }

  readonly keys = []

  readonly prompts: Prompt[] = [
    {
      key: '/',
      label: 'subject',
      initial: () => this.subject,
      apply: (text) => {
        const subject = text.trim()
        if (subject) checkSubject(subject, 'subject', {wildcards: true})
        this.subject = subject
        this.goTo('newest')
      },
    },
    {
      key: 'g',
      label: 'sequence or time',
      initial: () => '',
      apply: async (text) => {
        const {api, stream} = this
        const from = parsePosition(text.trim(), 'position')
        const state = await stateFromLeader(api, stream)
        // For other sequences beyond the end, the newest messages are shown.
        checkPosition(from, {stream, last: state.lastSequence}, SILENT)
        this.goTo({from: await byServerClock(api, stream, from, state)})
      },
    },
    {
      key: 'f',
      label: 'text',
      initial: () => this.lastSearch,
      apply: (text, interrupt) => this.find(text, interrupt),
    },
  ]

  get actions(): KeyAction[] {
    const [subject = ''] = this.subjects
    const isExact = subject !== '' && !/[*>]/.test(subject)
    const add: KeyAction = {
      key: 'a',
      line: `${isExact ? formatCommandLine('publish', subject) : 'publish'} `,
    }
    if (!this.selectedRow) return [add]
    return [
      {
        key: 'd',
        line: formatCommandLine('stream rmm', this.stream, String(this.selectedRow.sequence)),
      },
      add,
    ]
  }

  open(): BrowsePage | undefined {
    const {selectedRow: row} = this
    return (
      row &&
      createPage(
        `${row.sequence}`,
        () => new TextView(() => this.describeMessage(row.sequence), this.actions),
      )
    )
  }

  private async describeMessage(sequence: Integer): Promise<string> {
    const stored = await getMessage(this.api, this.stream, {seq: sequence})
    if (!stored) throw new NotFoundError(`message ${sequence} was deleted`)
    const message = toMessage(stored)
    const data = Buffer.from(readable(this.decoder.textOf(message)))
    return Buffer.from(renderItem(this.stream, stored, {...message, data})).toString()
  }

  async load(size: Size): Promise<void> {
    const {api, stream, subjects, place: requestedPlace} = this
    const count = Math.max(1, size.height - 1)
    const resolvedPlace =
      requestedPlace === 'next' ? {from: {sequence: await this.options.next!()}} : requestedPlace
    const state = await stateFromLeader(api, stream)
    const {firstSequence, lastSequence, messages} = state
    const key = toJson([resolvedPlace, subjects, count, firstSequence, lastSequence, messages])
    if (key === this.loadedKey && !this.isStale) return

    const rows: Row[] = []
    const message: Receiver['message'] = (frame, delivered) => {
      const {body} = frame
      const {sequence, time} = delivered
      const text = body.toString('utf8', 0, PREVIEW)
      rows.push({sequence, time, subject: frame.subject, size: body.length, body: text})
      // True ends the reading.
      return rows.length >= count
    }

    const start = await this.startOf(resolvedPlace, count, state)
    if (messages > 0 && !('sequence' in start && start.sequence > lastSequence)) {
      await readSlice(
        api,
        {stream, subjects, start, end: lastSequence, state},
        {message},
        {reporter: SILENT},
      )
    }

    // The user has moved on meanwhile.
    if (requestedPlace !== this.place || subjects[0] !== this.subjects[0]) return
    // There are no messages at this position, for example after paging beyond the end.
    if (rows.length === 0 && typeof requestedPlace === 'object') {
      this.goTo('newest')
      return this.load(size)
    }

    const newIndex = rows.findIndex(({sequence}) => sequence === this.selectedRow?.sequence)
    if (this.isStale) this.selected = chooseSelection(requestedPlace, rows)
    else if (newIndex >= 0) this.selected = newIndex

    this.selected = Math.max(0, Math.min(this.selected, rows.length - 1))
    this.rows = rows
    this.loadedKey = key
    this.isStale = false
  }

  /** Where to begin reading, to get the `count` messages of a place. */
  private async startOf(
    place: Exclude<Place, 'next'>,
    count: number,
    state: StreamSummary,
  ): Promise<Position> {
    if (place !== 'newest' && 'from' in place) return place.from

    const {firstSequence, lastSequence} = state
    const end = place === 'newest' ? lastSequence : minus(place.before, 1)
    if (end < firstSequence) return {sequence: firstSequence}

    // `startOfLast` is given the state of a stream that ends at `end`. Without gaps, the number
    // of messages is reduced to match, because it would otherwise assume that there are gaps.
    const messages = hasNoGaps(state) ? minus(plus(end, 1), firstSequence) : state.messages
    return {
      sequence: await startOfLast(this.api, this.stream, this.subjects, count, {
        ...state,
        lastSequence: end,
        messages,
      }),
    }
  }

  draw({width}: Size, styles: Styles): Text[] {
    if (!this.rows?.length) return []

    const rows = this.rows.map(({sequence, time, subject, size, body}) => ({
      cells: [String(sequence), dateTime(new Date(time)), subject, bytes(size), body],
    }))
    const head = ['Sequence', 'Time', 'Subject', 'Size', 'Body']
    const selected = this.isStale ? -1 : this.selected

    return renderList(head, rows, {
      width,
      styles,
      selected,
      right: ['Sequence'],
      main: 'Body',
      shorten: ['Subject'],
      drop: ['Size', 'Time'],
    })
  }

  press(key: string, {height}: Size): boolean | undefined {
    const distance = getScrollDistance(key, height - 1)
    if (distance === undefined) return undefined
    if (!this.rows || this.isStale) return false

    const place = this.findPlaceBeyond(this.rows, distance)
    if (place) {
      this.goTo(place)
      return true
    }

    const [first] = this.rows
    if (!first) return false

    const targetIndex = this.selected + distance
    this.selected = Math.max(0, Math.min(targetIndex, this.rows.length - 1))
    // New messages must not move the selected one.
    if (this.place === 'newest' && targetIndex < this.rows.length - 1) {
      this.place = {from: {sequence: first.sequence}}
    }

    return false
  }

  /**
   * The place to which a key leads, or undefined if it moves within the rows. Except for Home and
   * End, a key leaves the rows only from the first or the last one.
   */
  private findPlaceBeyond(rows: Row[], distance: number): Place | undefined {
    if (distance === -Infinity) return {from: {sequence: 1}}
    if (distance === Infinity) return 'newest'

    const row = rows[this.selected]
    if (!row) return undefined
    if (distance < 0 && row === rows[0]) return {before: row.sequence}
    if (distance > 0 && row === rows.at(-1) && this.place !== 'newest') {
      return {from: {sequence: plus(row.sequence, 1)}}
    }
    return undefined
  }

  private goTo(place: Place): void {
    this.place = place
    this.isStale = true
  }

  /** Goes to the next message that contains a text. */
  private async find(text: string, interrupt: AbortSignal): Promise<void> {
    this.lastSearch = text
    const {api, stream, subjects} = this
    const matches = compileMatcher({
      pattern: text,
      fixed: true,
      ignoreCase: true,
      places: ['subject', 'headers', 'body'],
    })

    const {lastSequence} = await stateFromLeader(api, stream)
    const after = this.selectedRow?.sequence ?? 0

    let found: Integer | undefined
    const message: Receiver['message'] = (frame, delivered) => {
      if (this.decoder.matchesSearch(toStreamMessage(frame, delivered).message, matches)) {
        found = delivered.sequence
      }
      return found !== undefined
    }

    const slice = {stream, subjects, start: {sequence: plus(after, 1)}, end: lastSequence}
    if (after < lastSequence) await readSlice(api, slice, {message}, {reporter: SILENT, interrupt})
    if (found !== undefined) {
      this.goTo({from: {sequence: found}})
    } else if (!interrupt.aborted) {
      throw new NotFoundError(`no message after ${formatNumber(after)} contains "${text}"`)
    }
  }
}

/** The message to select after going to a place. */
function chooseSelection(place: Place, rows: Row[]): number {
  if (place === 'newest') return rows.length - 1
  return place === 'next' || 'from' in place
    ? 0
    : rows.findLastIndex(({sequence}) => sequence < place.before)
}
