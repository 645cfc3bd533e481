// `--format` is a template with its own functions, such as {{Subject}} and {{Header "Type"}}. Which
// of them exist depends on the kind of output, and each kind has a table of them: its vocabulary.

import type {Integer} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {decodeLosslessly, type Message, toBytes} from './headers.ts'
import {
  type Expression,
  kitchenTime,
  type MessageToPrint,
  numberFunction,
  textFunction,
  timestamp,
  type Vocabulary,
} from './templates/functions.ts'
import {compileTemplate, type Template} from './templates/templates.ts'

// These create a template function from a getter. `Format.render` always sets `printed`.
const messageText = (get: (printed: MessageToPrint) => string | undefined) =>
  textFunction(({printed}) => get(printed!) ?? '')
const messageNumber = (get: (printed: MessageToPrint) => Integer | undefined) =>
  numberFunction(({printed}) => get(printed!) ?? 0)
const messageTime = (write: (date: Date) => string) =>
  messageText(({time}) => write(new Date(time)))

const body = messageText(({message: {data}}) =>
  decodeLosslessly(Buffer.from(data.buffer, data.byteOffset, data.byteLength)),
)

/** All values of a header, because one can occur more than once. */
const header = (wanted: string): Expression =>
  messageText(({message: {headers = []}}) =>
    headers
      .filter(([name]) => name.toLowerCase() === wanted.toLowerCase())
      .map(([, value]) => value)
      .join(','),
  )

/** Compiles a path such as `order.items[0].sku` to a function that returns the values there. */
type CompileField = (path: string) => (message: Message) => unknown[]

/** {{Field "PATH"}}: a value in the body. Several values, as of `items[*].sku`, are joined. */
const bodyField = (findValues: (message: Message) => unknown[]): Expression =>
  messageText(({message}) =>
    findValues(message)
      .map((value) => (typeof value === 'string' ? value : toJson(value)))
      .join(','),
  )

const COMMON_FUNCTIONS = {
  Count: numberFunction(({count}) => count),
  Header: header,
  Time: messageTime(kitchenTime),
  TimeStamp: messageTime(timestamp),
  Unix: messageNumber(({time}) => Math.floor(time / 1000)),
  UnixNano: messageNumber(({time}) => BigInt(Math.round(time * 1000)) * 1000n),
}
const MESSAGE_FUNCTIONS = {
  Subject: messageText(({message}) => message.subject),
  Body: body,
  ...COMMON_FUNCTIONS,
}
const STORED_FUNCTIONS = {
  ...MESSAGE_FUNCTIONS,
  Stream: messageText(({stream}) => stream),
  Sequence: messageNumber(({sequence}) => sequence),
}

/** The functions of `--format` for each kind of output. */
const VOCABULARIES = {
  message: {...MESSAGE_FUNCTIONS, Reply: messageText(({message}) => message.reply)},
  stored: STORED_FUNCTIONS,
  delivered: {
    ...STORED_FUNCTIONS,
    Consumer: messageText(({consumer}) => consumer),
    Deliveries: messageNumber(({deliveries}) => deliveries),
    Pending: messageNumber(({pending}) => pending),
  },
  entry: {
    Bucket: messageText(({bucket}) => bucket),
    Key: messageText(({key}) => key),
    Value: body,
    Revision: messageNumber(({sequence}) => sequence),
    Operation: messageText(({operation}) => operation),
    ...COMMON_FUNCTIONS,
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

  /** @throws UsageError for an unknown function or field */
  constructor(source: string, kind: PrintedKind, compileField: CompileField) {
    const unescaped = source.replace(ESCAPE, (found, letter) => (letter ? ESCAPED[letter]! : found))
    const vocabulary = {
      ...VOCABULARIES[kind],
      Field: (path: string) => bodyField(compileField(path)),
    }
    this.template = compileTemplate(unescaped, '--format', {vocabulary})
  }

  /** Ends with a newline, unless the text ends with one or, for `xargs -0`, with NUL. */
  render(printed: MessageToPrint): Buffer {
    const line = this.template.render({count: ++this.count, printed})
    return toBytes(/[\n\0]$/.test(line) ? line : `${line}\n`)
  }
}
