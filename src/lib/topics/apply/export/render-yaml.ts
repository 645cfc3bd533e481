import {Document, isScalar, type Scalar, visit} from 'yaml'
import {parseYaml} from '#core/documents/yaml.ts'

type Change = (text: string) => string

/** The maximum length of a list on one line. In a longer list, each item has its own line. */
const MAX_INLINE = 80

type Options = {
  /** Changes all texts except names of fields. */
  change?: Change
  /** Texts that this version of YAML would read as another type get quotes. */
  version?: '1.1' | '1.2'
}

/** Renders a document, with short lists on one line. */
export function renderYaml(
  content: object,
  {change = (text) => text, version = '1.2'}: Options = {},
): string {
  const document = new Document(content, {version})
  visit(document, {
    Scalar(key, node) {
      replaceTexts(change)(key, node)
      // Without quotes, this merges another mapping.
      if (node.value === '<<') node.type = 'QUOTE_DOUBLE'
    },
    Seq(_, node) {
      const texts = node.items.map((item) => (isScalar(item) ? String(item.value) : undefined))
      if (texts.every((text) => text !== undefined) && texts.join(', ').length <= MAX_INLINE) {
        node.flow = true
      }
    },
  })
  return document.toString({lineWidth: 0, flowCollectionPadding: false})
}

/**
 * Reads what `renderYaml` wrote; undefined if it is no YAML.
 *
 * @param change reverts that of `renderYaml`
 */
export function readRendered(text: string, change: Change = (text) => text): unknown {
  const document = parseYaml(text, {intAsBigInt: true, prettyErrors: false})
  if (document.errors.length > 0) return undefined
  visit(document, {Scalar: replaceTexts(change)})
  return document.toJS()
}

const replaceTexts = (change: Change) => (key: unknown, node: Scalar) => {
  if (key !== 'key' && typeof node.value === 'string') node.value = change(node.value)
}
