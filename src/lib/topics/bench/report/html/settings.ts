import {maskSecrets} from '#core/base/secrets.ts'
import {bytes, formatNumber} from '#core/output/human.ts'
import {describeSettings, maskHeader} from '../../plan/plan.ts'
import type {BenchmarkResult} from '../../result/result.ts'
import {html, type Markup} from './markup.ts'

/** Values by their names, such as `msg-size`, with the command line. */
export type Settings = Map<string, string>

const COMMAND = 'command'

function formatSetting(name: string, value: unknown): string {
  if (typeof value !== 'number') return String(value)
  return name === 'max-bytes' ? bytes(value) : formatNumber(value)
}

/** The command line of an older result can have secrets. */
function showCommand({plan, command}: BenchmarkResult): string | undefined {
  const hasHeaderValues = plan.headers?.some((header) => header !== maskHeader(header))
  return hasHeaderValues ? undefined : command && maskSecrets(command)
}

export const listSettings = (result: BenchmarkResult): Settings =>
  new Map(
    Object.entries<unknown>({...describeSettings(result.plan), [COMMAND]: showCommand(result)})
      .filter(([, value]) => value !== undefined && value !== false)
      .map(([name, value]) => [name, formatSetting(name, value)]),
  )

export function findSharedSettings(results: BenchmarkResult[]): Settings {
  const [first = [], ...others] = results.map(listSettings)
  return new Map(
    [...first].filter(([name, value]) => others.every((one) => one.get(name) === value)),
  )
}

export function settingsList(settings: Settings): Markup {
  const command = settings.get(COMMAND)
  const items = [...settings]
    .filter(([name]) => name !== COMMAND)
    .map(([name, value]) => html`<li><span>${name}</span>${value}</li>`)
  return html`<ul class="facts">${items}</ul>${command && html`<pre>${command}</pre>`}`
}
