import protobuf from 'protobufjs'

const STRING = /"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'/.source
const COMMENT = /\/\/[^\n]*|\/\*[\s\S]*?\*\//
/**
 * The `).min = ` of a custom option such as `(my.rules).min = 5`. The option `(pb.enumvalue.json)`
 * is excepted, because it gives the name of an enum value in JSON.
 */
const OPTION_ASSIGNMENT = /(?<!pb\.enumvalue\.json)\)[\w.\s]*=\s*/.source
const OPTION_WITH_BLOCK = new RegExp(`${OPTION_ASSIGNMENT}\\{`)
const OPTION_WITH_WORD = new RegExp(`(${OPTION_ASSIGNMENT})[-\\w.+]+`)
/** `group Item = 1 [options] {`, with the name and the number as captures. */
const GROUP = new RegExp(
  `\\bgroup\\s+(\\w+)\\s*=\\s*(\\w+)\\s*(?:\\[(?:${STRING}|[^\\]"'])*\\]\\s*)?\\{`,
)
/** Also `oneof kind {` and `extend Order {`, which can contain a group but not a message. */
const GROUP_OR_ITS_BLOCK = new RegExp(`${GROUP.source}|\\b(?:oneof|extend)\\s+[\\w.]+\\s*\\{`)

/**
 * Parses the text of a .proto file, without looking up the types that it uses.
 *
 * The library refuses some valid files: a comment directly after a word, most of the text format in
 * options, and groups that are in a oneof or have one. These parts are rewritten first, with the
 * same number of lines.
 */
export function parseProtoFile(
  text: string,
  fileName: string,
): {content: protobuf.INamespace; imports: string[]} {
  const simplified = expandGroups(removeOptionValues(removeComments(text)))

  // The library has no parameter for the name in its errors.
  Object.assign(protobuf.parse, {filename: fileName})
  const {root, imports = [], weakImports = []} = protobuf.parse(simplified, {keepCase: true})
  return {content: root.toJSON(), imports: [...imports, ...weakImports]}
}

// In the callbacks of `replace`, `string` is set if the match is a string literal, which is kept.
function removeComments(text: string): string {
  return text.replace(outsideStrings(COMMENT), (match, string) => string ?? keepLineBreaks(match))
}

/**
 * Replaces the values of custom options with 0: `(a) = {b: 1}` becomes `(a) = 0`. They do not
 * change how a message is written, and the library takes long to read them.
 */
function removeOptionValues(text: string): string {
  const rest = replaceBlocks(
    text,
    OPTION_WITH_BLOCK,
    // The last character of `head` is the opening brace.
    (head, body) => `${head.slice(0, -1)}0${keepLineBreaks(body)}`,
  )
  return rest.replace(outsideStrings(OPTION_WITH_WORD), (_, string, head) => string ?? `${head}0`)
}

/**
 * Writes each group as editions do: as a field, and a message after it or after its `oneof` or
 * `extend`. `group Item = 1 {…}` becomes
 * `Item item = 1 [features.message_encoding = DELIMITED]; message Item {…}`.
 */
function expandGroups(text: string): string {
  if (!GROUP.test(text)) return text

  return replaceBlocks(text, GROUP_OR_ITS_BLOCK, (outerHead, outerBody) => {
    // The block is a group itself, or a oneof or extend. It is put together again, its groups
    // become fields, and their messages are collected to follow it.
    let messages = ''
    const fields = replaceBlocks(`${outerHead}${outerBody}}`, GROUP, (head, body) => {
      const [, name = '', number] = GROUP.exec(head) ?? []
      const type = protobuf.util.ucFirst(name)
      messages += ` message ${type} {${keepLineBreaks(head)}${expandGroups(body)}}`
      return `${type} ${name.toLowerCase()} = ${number} [features.message_encoding = DELIMITED];`
    })
    return fields + messages
  })
}

/**
 * Replaces each block that begins with `head`, which ends with the opening brace. `body` is between
 * the braces.
 */
function replaceBlocks(
  text: string,
  head: RegExp,
  replace: (head: string, body: string) => string,
): string {
  const pattern = outsideStrings(head)
  let result = ''
  let copied = 0

  for (let match = pattern.exec(text); match; match = pattern.exec(text)) {
    // This match is a string literal.
    if (match[1] !== undefined) continue
    const end = findClosingBrace(text, pattern.lastIndex)
    // The parser reports the missing brace.
    if (end === undefined) break

    result +=
      text.slice(copied, match.index) + replace(match[0], text.slice(pattern.lastIndex, end))
    copied = end + 1
    pattern.lastIndex = copied
  }

  return result + text.slice(copied)
}

function findClosingBrace(text: string, start: number): number | undefined {
  const pattern = outsideStrings(/[{}]/)
  pattern.lastIndex = start

  let depth = 1
  for (let match = pattern.exec(text); match; match = pattern.exec(text)) {
    if (match[0] === '{') depth++
    if (match[0] === '}') depth--
    if (depth === 0) return match.index
  }

  return undefined
}

/**
 * Matches the pattern or a whole string literal, so that a search does not look into strings. The
 * literal is the first capture, and those of the pattern follow it.
 */
const outsideStrings = (pattern: RegExp): RegExp => new RegExp(`(${STRING})|${pattern.source}`, 'g')

/** A space and the line breaks of a text, so that errors keep their line numbers. */
const keepLineBreaks = (text: string): string => ` ${text.replace(/[^\n]+/g, '')}`
