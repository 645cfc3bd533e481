// An --expression reads the values of a message from a `MessageScope`. A mistyped field is no error
// there: it only matches nothing. So the `observer` of the condition sees the messages too, and in
// the end lists doubts, such as a field that no message had, and caveats, which are comparisons
// that often do not mean what their author thinks.
import {toTextOrBase64} from '#core/base/decode-text.ts'
import {UsageError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {formatIsoTime} from '#core/base/units.ts'
import type {Doubt} from '#core/expression/assumptions.ts'
import {Condition} from '#core/expression/condition.ts'
import {PRINTED} from '#core/expression/evaluate.ts'
import {HEADERS, HeaderFields} from '#core/expression/headers.ts'
import {parseExpression, usesName} from '#core/expression/parse.ts'
import {
  NIL,
  NUMBER,
  objectType,
  TEXT,
  TEXT_OR_NUMBER,
  TIME,
  type ValueType,
} from '#core/expression/types.ts'
import type {Message} from '#core/message/headers.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Decoder} from './decoder.ts'
import {findPrintedField, pairObjects} from './printed-fields.ts'

/** The place of a message in its stream. `time` is in milliseconds since the epoch. */
type Place = {sequence: Integer; time?: number}

/** The names of an --expression about a message. They are those of its JSON. */
export const MESSAGE_FIELDS: {[name: string]: ValueType} = {
  subject: TEXT,
  reply: {...TEXT, fallback: ''},
  headers: HEADERS,
  data: TEXT_OR_NUMBER,
  size: NUMBER,
  time: TIME,
  sequence: NUMBER,
}

/**
 * The values of MESSAGE_FIELDS, and of `decoded`. Most are getters, so that they are computed only
 * if the expression uses them. Each getter sets `isMessageUsed`.
 */
export class MessageScope {
  /** Undefined only for `nats dead-letters`, if the message that a letter names cannot be read. */
  readonly message: Message | undefined
  readonly sequence: Integer | undefined
  /** Whether the expression has used a value of the message. */
  isMessageUsed = false
  /** The inspected value of the body, once the expression or a strict filter has decoded it. */
  body: unknown
  private readonly milliseconds: number | undefined
  private text: string | undefined
  private decoder: Decoder | undefined
  private inspect: (() => unknown) | undefined
  private printedBody: unknown
  /** For each object in `body`, the same object in `printedBody`. */
  private printedObjects: Map<object, object> | undefined

  constructor(message: Message | undefined, place?: Place) {
    this.message = message
    this.sequence = place?.sequence
    this.milliseconds = place?.time
  }

  /** Call this before `decoded` is read. `inspect` returns the inspected value of the body. */
  useDecoder(decoder: Decoder, inspect: () => unknown): void {
    this.decoder = decoder
    this.inspect = inspect
  }

  protected useMessage(): Message | undefined {
    this.isMessageUsed = true
    return this.message
  }

  get subject() {
    return this.useMessage()?.subject
  }

  get reply() {
    return this.useMessage()?.reply
  }

  get size() {
    return this.useMessage()?.data.length
  }

  get headers() {
    return new HeaderFields(this.useMessage()?.headers)
  }

  get data() {
    const data = this.useMessage()?.data
    this.text ??= data && toTextOrBase64(Buffer.from(data))
    return this.text
  }

  get time() {
    return this.useMessage() && formatIsoTime(Math.floor(this.milliseconds ?? Date.now()))
  }

  get decoded() {
    this.useMessage()
    // A body without a value has no fields either.
    this.body ??= this.inspect?.() ?? {}
    return this.body
  }

  /**
   * Returns an object of `decoded`, or one of its fields, as it is printed: without the default
   * values and second names that a Protobuf schema adds for filters. The expression calls this to
   * learn whether a field is set, and to search a whole object.
   */
  [PRINTED](object: object, field?: string): unknown {
    const printed = this.findPrintedObject(object) ?? object
    return field === undefined ? printed : findPrintedField(object, printed, field)
  }

  /** Undefined without a schema, and for an object that is not a part of the body. */
  private findPrintedObject(object: object): unknown {
    const {decoder, message, body} = this
    if (!message || !decoder?.hasSchemas || body === undefined) return undefined

    this.printedBody ??= decoder.peek(message, 'printed')
    if (object === body) return this.printedBody
    this.printedObjects ??= pairObjects(body, this.printedBody)
    return this.printedObjects.get(object)
  }
}

type Options = {
  decoder: Decoder | undefined
  reporter: Reporter
  /** The names of the expression, without `decoded`. */
  fields: {[name: string]: ValueType}
  /** For commands that delete what is selected: doubts are errors instead of warnings. */
  isStrict?: boolean
}

/** Selects messages for `--expression`. */
export class MessageFilter {
  private readonly condition: Condition
  private readonly options: Options
  private hasFailed = false
  private hasWarnedOfList = false

  /** @throws UsageError for an invalid expression */
  constructor(source: string, options: Options) {
    const {decoder, fields} = options
    this.options = options
    try {
      this.condition = new Condition(
        source,
        objectType(decoder ? {...fields, decoded: decoder.type} : fields),
      )
    } catch (error) {
      if (decoder || !usesDecoded(source)) throw error
      throw new UsageError(
        '--expression: "decoded" needs a format',
        'add --decode json, or another format',
      )
    }
  }

  /**
   * A message for which the expression fails does not match, because it must not end the output.
   * The first one is reported.
   *
   * @throws UsageError instead, if the filter is strict
   */
  matches(scope: MessageScope): boolean {
    const {decoder, isStrict} = this.options
    const {observer} = this.condition
    const {message} = scope

    if (!decoder || !message) {
      const isMatch = this.holds(scope)
      // Observing reads values too. For a missing message, it must not set `isMessageUsed`, which
      // tells the caller whether the result depends on the message.
      if (scope.isMessageUsed || message) observer.observe(scope)
      return isMatch
    }

    const isMatch = decoder.matches(message, (inspect) => {
      scope.useDecoder(decoder, inspect)
      return this.holds(scope)
    })

    // The expression may have had its result without the body. Decoding it only for the observer is
    // slow, but a strict filter would fail in the end for a field that was never seen.
    if (isStrict && observer.needsBody) scope.body ??= decoder.peek(message, 'inspected')
    const hasBody = scope.body !== undefined
    observer.observe(scope, hasBody)
    return isMatch
  }

  private holds(scope: MessageScope): boolean {
    try {
      return this.condition.holds(scope)
    } catch (error) {
      const {message} = error as Error
      const where = scope.message ? ` on "${scope.message.subject}"` : ''
      if (this.options.isStrict) {
        throw new UsageError(`${message}, in a message${where}`, 'nothing was changed')
      }

      if (!this.hasFailed) {
        this.options.reporter.inform(`A message${where} does not match: ${message}`)
      }
      this.hasFailed = true
      return false
    } finally {
      this.warnOfListSearch()
    }
  }

  /**
   * `contains` and similar operators search a list as one text, and so find "retry" in
   * ["no-retry"]. This warns once when a result differs from that of a search for an item. A
   * subscription may never end, so it does not wait for `finish`.
   */
  private warnOfListSearch(): void {
    const {listSearch} = this.condition
    if (!listSearch || this.hasWarnedOfList || this.options.isStrict) return
    this.hasWarnedOfList = true
    this.options.reporter.inform(this.condition.describeDoubt(listSearch))
  }

  /**
   * To be called after the last message. Warns about fields that no message had.
   *
   * @throws UsageError instead, if the filter is strict
   */
  finish(): void {
    const {condition} = this
    const {isStrict, reporter} = this.options
    const {observer} = condition
    // With `true`, there are no doubts about values that were never observed.
    const doubts: Doubt[] = [...observer.listDoubts('message', true), ...observer.caveats]
    if (isStrict && condition.listSearch) doubts.push(condition.listSearch)
    for (const doubt of doubts) {
      if (!isStrict) {
        reporter.inform(condition.describeDoubt(doubt))
        continue
      }
      const hint = doubt.hint ? `nothing was changed; ${doubt.hint}` : 'nothing was changed'
      throw condition.toError({...doubt, hint})
    }
  }
}

/** The filter of `subscribe` and `stream cat`. */
export type Filter = {matches(message: Message, place?: Place): boolean; finish(): void}

/**
 * @param isStored whether the messages are read from a stream
 * @throws UsageError for an invalid expression
 */
export function openFilter(
  source: string,
  decoder: Decoder | undefined,
  reporter: Reporter,
  isStored: boolean,
): Filter {
  const fields = isStored ? MESSAGE_FIELDS : {...MESSAGE_FIELDS, sequence: NIL}
  const filter = new MessageFilter(source, {decoder, reporter, fields})
  return {
    matches: (message, place) => filter.matches(new MessageScope(message, place)),
    finish: () => filter.finish(),
  }
}

/** False for an expression with a syntax error, which is reported first. */
function usesDecoded(source: string): boolean {
  try {
    return usesName(parseExpression(source), 'decoded')
  } catch {
    return false
  }
}
