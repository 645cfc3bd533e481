import {truncate} from '../../../core/base/text.ts'
import {isLoss} from '../../../core/jetstream/loss/loss.ts'
import {sanitize} from '../../../core/output/sanitize.ts'
import type {Change} from '../plan/change.ts'
import {renderChange, summarizeChanges} from './render.ts'

/** Comments on GitHub have at most 65,536 characters. */
const MAX_LINES = 100
const MAX_LINE_LENGTH = 300

/**
 * Renders a plan as a comment for a pull request. Changes that delete messages or positions come
 * first.
 */
export function renderMarkdown(changes: Change[]): string {
  if (changes.length === 0) return 'No changes to NATS'

  const deletes = (change: Change) => !change.forbidden && isLoss(change)
  const losses = changes.filter(deletes)
  const others = changes.filter((change) => !deletes(change))
  return [
    `**NATS: ${summarizeChanges(changes)}**`,
    ...(losses.length > 0 ? ['**Deletes data:**', block(losses, MAX_LINES / 2)] : []),
    ...(others.length > 0 ? [block(others, MAX_LINES / 2)] : []),
  ].join('\n\n')
}

/**
 * Text from files and servers appears only in code blocks, in which it has no meaning for Markdown.
 */
function block(changes: Change[], most: number): string {
  const lines = changes
    .slice(0, most)
    .map((change) => truncate(sanitize(renderChange(change)), MAX_LINE_LENGTH))
  const more = changes.length - lines.length
  const text = [...lines, ...(more > 0 ? [`and ${more} more`] : [])].join('\n')
  const longest = Math.max(2, ...[...text.matchAll(/`+/g)].map(([run]) => run.length))
  const fence = '`'.repeat(longest + 1)
  return `${fence}diff\n${text}\n${fence}`
}
