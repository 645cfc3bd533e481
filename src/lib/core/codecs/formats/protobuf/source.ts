import protobuf from 'protobufjs'

const STRING = /"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'/.source
const COMMENT = /\/\/[^\n]*|\/\*[\s\S]*?\*\//
/** The end of the name of a custom option, except that for the names of enum values in JSON. */
const OPTION = /(?<!pb\.enumvalue\.json)\)[\w.\s]*=\s*/.source
const OPTION_WITH_BLOCK = new RegExp(`${OPTION}\\{`)
const OPTION_WITH_WORD = new RegExp(`(${OPTION})[-\\w.+]+`)
const GROUP = new RegExp(
  `\\bgroup\\s+(\\w+)\\s*=\\s*(\\w+)\\s*(?:\\[(?:${STRING}|[^\\]"'])*\\]\\s*)?\\{`,
)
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
  const simple = expandGroups(removeOptionValues(removeComments(text)))

  // The library has no parameter for the name in its errors.
  Object.assign(protobuf.parse, {filename: fileName})
  const {root, imports = [], weakImports = []} = protobuf.parse(simple, {keepCase: true})
  return {content: root.toJSON(), imports: [...imports, ...weakImports]}
}

function removeComments(text: string): string {
  return text.replace(outsideStrings(COMMENT), (match, string) => string ?? toSpace(match))
}

/**
 * Custom options do not change how a message is written. The library also takes long to read their
 * values.
 */
function removeOptionValues(text: string): string {
  const rest = replaceBlocks(
    text,
    OPTION_WITH_BLOCK,
    (head, body) => `${head.slice(0, -1)}0${toSpace(body)}`,
  )
  return rest.replace(outsideStrings(OPTION_WITH_WORD), (_, string, head) => string ?? `${head}0`)
}

/**
 * Writes each group as editions do: as a field, and a message after it or after its `oneof` or
 * `extend`.
 */
function expandGroups(text: string): string {
  if (!GROUP.test(text)) return text

  return replaceBlocks(text, GROUP_OR_ITS_BLOCK, (outerHead, outerBody) => {
    let messages = ''
    const fields = replaceBlocks(`${outerHead}${outerBody}}`, GROUP, (head, body) => {
      const [, name = '', number] = GROUP.exec(head) ?? []
      const type = protobuf.util.ucFirst(name)
      messages += ` message ${type} {${toSpace(head)}${expandGroups(body)}}`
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

/** Matches strings too, as the first group, so that the search does not look into them. */
const outsideStrings = (pattern: RegExp): RegExp => new RegExp(`(${STRING})|${pattern.source}`, 'g')

/** Keeps only the line breaks. */
const toSpace = (text: string): string => ` ${text.replace(/[^\n]+/g, '')}`
