import {parseMilliseconds} from '#core/base/units.ts'
import {emptyMeansNotGiven, Flags, numberFlag, textFlag, textOrNoneFlag} from '#core/flags/flags.ts'
import type {ServerSelection} from './servers.ts'

export const tagsFlag = (summary: string) =>
  Flags.string({
    ...emptyMeansNotGiven,
    helpValue: 'TAG',
    multiple: true,
    multipleNonGreedy: true,
    summary,
  })

export const selection = {
  host: textOrNoneFlag('NAME', 'Only the server with this name'),
  cluster: textOrNoneFlag('NAME', 'Only servers in this cluster'),
  tags: tagsFlag('Only servers with this tag (repeatable: all must match)'),
}

export const selected = ({
  host,
  cluster,
  tags,
}: {
  host?: string
  cluster?: string
  tags?: string[]
}): ServerSelection => ({
  name: host,
  cluster,
  tags,
})

const archive = textFlag(
  'FILE',
  'Read from an archive of `nats audit gather` instead of live servers',
)

export const monitor = Flags.string({
  helpValue: 'URL',
  multiple: true,
  multipleNonGreedy: true,
  summary:
    'Read these HTTP monitoring ports instead of using the system account (repeatable, or with commas)',
})

/** Sources other than the system account, for `NatsCommand.servers`. */
export const sourceFlags = {archive, monitor}

/** Milliseconds of a duration from 0; a number without a unit is seconds, as in the Go client. */
export function parseSeconds(text: string): number | undefined {
  const milliseconds = parseMilliseconds(/^[\d.]+$/.test(text) ? `${text}s` : text)
  return milliseconds !== undefined && milliseconds >= 0 ? milliseconds : undefined
}

const intervalFlag = numberFlag(
  'SECONDS',
  'a number of seconds above 0, for example 2',
  (text) => parseSeconds(text) || undefined,
)

/** Flags of all reports. */
export const csvAndWatch = {
  csv: Flags.boolean({summary: 'Print CSV with exact numbers'}),
  watch: intervalFlag({summary: 'Repeat the report at this interval, until interrupted'}),
}
