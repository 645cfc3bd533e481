import type {Integer} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {decodeLosslessly, type Message, toBytes} from './headers.ts'
import {
  type Builtin,
  kitchenTime,
  numberFunction,
  type Printed,
  textFunction,
  timestamp,
  type Vocabulary,
} from './templates/functions.ts'
import {compileTemplate, type Template} from './templates/templates.ts'

const textField = (get: (printed: Printed) => string | undefined) =>
  textFunction(({printed}) => get(printed!) ?? '')
const numberField = (get: (printed: Printed) => Integer | undefined) =>
  numberFunction(({printed}) => get(printed!) ?? 0)
const dateField = (write: (date: Date) => string) => textField(({time}) => write(new Date(time)))

const body = textField(({message: {data}}) =>
  decodeLosslessly(Buffer.from(data.buffer, data.byteOffset, data.byteLength)),
)

/** All values of a header, because one can occur more than once. */
const header = (wanted: string): Builtin =>
  textField(({message: {headers = []}}) =>
    headers
      .filter(([name]) => name.toLowerCase() === wanted.toLowerCase())
      .map(([, value]) => value)
      .join(','),
  )

/** Compiles a path such as `order.items[0].sku` to a function that returns the values there. */
type CompileField = (path: string) => (message: Message) => unknown[]

/** Several values, as of `items[*].sku`, are joined. */
const field = (findValues: (message: Message) => unknown[]): Builtin =>
  textField(({message}) =>
    findValues(message)
      .map((value) => (typeof value === 'string' ? value : toJson(value)))
      .join(','),
  )

const common = {
  Count: numberFunction(({count}) => count),
  Header: header,
  Time: dateField(kitchenTime),
  TimeStamp: dateField(timestamp),
  Unix: numberField(({time}) => Math.floor(time / 1000)),
  UnixNano: numberField(({time}) => BigInt(Math.round(time * 1000)) * 1000n),
}
const message = {Subject: textField(({message}) => message.subject), Body: body, ...common}
const stored = {
  ...message,
  Stream: textField(({stream}) => stream),
  Sequence: numberField(({sequence}) => sequence),
}

/** The functions of `--format` for each kind of output. */
const VOCABULARIES = {
  message: {...message, Reply: textField(({message}) => message.reply)},
  stored,
  delivered: {
    ...stored,
    Consumer: textField(({consumer}) => consumer),
    Deliveries: numberField(({deliveries}) => deliveries),
    Pending: numberField(({pending}) => pending),
  },
  entry: {
    Bucket: textField(({bucket}) => bucket),
    Key: textField(({key}) => key),
    Value: body,
    Revision: numberField(({sequence}) => sequence),
    Operation: textField(({operation}) => operation),
    ...common,
  },
} satisfies {[kind: string]: Vocabulary}

export type PrintedKind = keyof typeof VOCABULARIES

/** Matches an escape, or a whole template action, which has its own escapes. */
const ESCAPE = /\{\{[\s\S]*?\}\}|\\([ntr0\\])/g
const ESCAPED: {[letter: string]: string} = {n: '\n', t: '\t', r: '\r', '0': '\0', '\\': '\\'}

/** Formats messages with the template of `--format`. */
export class Format {
  private readonly template: Template
  private count = 0

  /** @throws UsageError for an unknown word or field */
  constructor(source: string, kind: PrintedKind, compileField: CompileField) {
    const unescaped = source.replace(ESCAPE, (found, letter) => (letter ? ESCAPED[letter]! : found))
    const words = {...VOCABULARIES[kind], Field: (path: string) => field(compileField(path))}
    this.template = compileTemplate(unescaped, '--format', {words})
  }

  /** Ends with a newline, unless the text ends with one or, for `xargs -0`, with NUL. */
  render(printed: Printed): Buffer {
    const line = this.template.render({count: ++this.count, printed})
    return toBytes(/[\n\0]$/.test(line) ? line : `${line}\n`)
  }
}
