import {truncate} from '#core/base/text.ts'
import {isLoss} from '#core/jetstream/api/destructive/loss.ts'
import {sanitize} from '#core/output/sanitize.ts'
import {formatAssetTitle} from '../config/defaults.ts'
import type {Change} from '../plan/change.ts'
import type {Plan} from '../plan/plan.ts'
import {describeUnmanaged, renderChange, summarizeChanges} from './render.ts'

/** Comments on GitHub have at most 65,536 characters. */
const MAX_BLOCK_LINES = 50
const MAX_LINE_LENGTH = 300

/**
 * Renders a plan as a comment for a pull request. Problems, changes that delete messages or
 * positions, and risky resets come first, because long lines and lists are cut off.
 */
export function renderMarkdown({changes, unmanaged}: Plan): string {
  const deletes = (change: Change) => !change.forbidden && isLoss(change)
  const losses = changes.filter(deletes)
  const others = changes
    .filter((change) => !deletes(change))
    .sort((a, b) => Number(!a.riskyResets) - Number(!b.riskyResets))
  const problems = changes
    .filter(({problem, forbidden}) => problem && !forbidden)
    .map((change) => `${formatAssetTitle(change)}: ${change.problem}`)
  return [
    changes.length > 0 ? `**NATS: ${summarizeChanges(changes)}**` : 'No changes to NATS',
    ...(problems.length > 0 ? ['**Not possible:**', block(problems)] : []),
    ...(losses.length > 0 ? ['**Deletes data:**', block(losses.map(renderChange))] : []),
    ...(others.length > 0 ? [block(others.map(renderChange))] : []),
    ...(unmanaged.length > 0 ? [block(unmanaged.map(describeUnmanaged))] : []),
  ].join('\n\n')
}

/**
 * Text from files and servers appears only in code blocks, in which it has no meaning for Markdown.
 */
function block(all: string[]): string {
  const lines = all
    .slice(0, MAX_BLOCK_LINES)
    .map((line) => truncate(sanitize(line), MAX_LINE_LENGTH))
  const more = all.length - lines.length
  const text = [...lines, ...(more > 0 ? [`and ${more} more`] : [])].join('\n')
  const longest = Math.max(2, ...[...text.matchAll(/`+/g)].map(([run]) => run.length))
  const fence = '`'.repeat(longest + 1)
  return `${fence}diff\n${text}\n${fence}`
}
