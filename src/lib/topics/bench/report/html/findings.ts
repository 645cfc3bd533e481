import {counted, formatNumber} from '#core/output/human.ts'
import {checkAssertionsOf, parseAssertion} from '../../result/assertions.ts'
import {FAILED_MESSAGE_COUNTS, formatAmount, summarizeFigure} from '../../result/figures.ts'
import type {BenchmarkResult} from '../../result/result.ts'
import {describeLimit} from '../search.ts'
import type {ShownResult} from './charts.ts'
import {html, type Markup} from './markup.ts'

type Checked = {text: string; held: boolean}

/**
 * The assertions of a comparison, and then those with which the results were made.
 *
 * @param compared undefined for the page of a run
 */
export function assertionCards(shown: ShownResult[], compared?: Checked[]): Markup {
  const own = shown.flatMap(({result, label}) => {
    const assertions = (result.assertions ?? []).map(({assertion}) => parseAssertion(assertion))
    const prefix = shown.length > 1 ? `${label}: ` : ''
    return checkAssertionsOf(assertions, result).map(({text, held}) => ({
      text: prefix + text,
      held,
    }))
  })
  return html`${assertionsCard(compared ?? [])}${assertionsCard(own, compared && ' in the saved runs')}`
}

/** Shows the failed assertions first; undefined without any. */
function assertionsCard(checked: Checked[], where = ''): Markup | undefined {
  const all = checked.toSorted((a, b) => Number(a.held) - Number(b.held))
  if (all.length === 0) return undefined

  const failed = all.filter(({held}) => !held).length
  const title = failed > 0 ? `${counted(failed, 'assertion')} failed` : 'All assertions passed'
  const items = all.map(
    ({text, held}) =>
      html`<li><strong class="${held ? 'good' : 'bad'}">${held ? 'passed' : 'failed'}</strong> ${text}</li>`,
  )
  return html`<section class="card ${failed > 0 && 'failures'}"><h2>${title}${where}</h2><ul>${items}</ul></section>`
}

/** The messages that failed in all runs; undefined if there are none. */
export function failuresCard(shown: ShownResult[]): Markup | undefined {
  const items = shown.flatMap(({result, label}) => {
    const counts = FAILED_MESSAGE_COUNTS.flatMap((name) => {
      const count = summarizeFigure(result, name)?.value
      if (!count) return []
      return name === 'errors'
        ? counted(count, 'error')
        : `${formatNumber(count)} ${name.replace('_', ' ')}`
    })
    if (counts.length === 0) return []

    const runs = result.runs.length > 1 && ` in ${result.runs.length} runs`
    const error = findCommonError(result)
    return html`<li>${shown.length > 1 && `${label}: `}<strong>${counts.join(', ')}</strong>${runs}.${error && ` Most frequent error: ${error}`}</li>`
  })

  if (items.length === 0) return undefined
  return html`<section class="card failures"><h2>Failed messages</h2><ul>${items}</ul></section>`
}

function findCommonError({runs}: BenchmarkResult): string | undefined {
  const errors = runs.flatMap((run) => [
    ...run.error_messages,
    ...(run.publishers?.error_messages ?? []),
  ])
  const counts = new Map<string, number>()
  for (const {message, count} of errors) counts.set(message, (counts.get(message) ?? 0) + count)
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0]
}

/** The answers of --find-rate; undefined without any. */
export function highestRateCard(shown: ShownResult[]): Markup | undefined {
  const answers = shown.flatMap(({result: {highest_rate: highest, limit}, label}) => {
    if (highest === undefined) return []

    const answer =
      highest > 0
        ? html`<strong>${formatAmount('rate', highest)}</strong>`
        : html`<strong class="bad">No rate passed</strong>`
    return html`<div class="answer">${shown.length > 1 && `${label}: `}${answer}</div>${limit && html`<p>Limited by ${describeLimit(limit)}</p>`}`
  })

  if (answers.length === 0) return undefined
  return html`<section class="card"><h2>Highest rate</h2>${answers}</section>`
}
