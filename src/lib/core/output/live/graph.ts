import {describeError, ExitCode, UsageError} from '#core/base/errors.ts'
import {styled} from '../sanitize.ts'
import {columns, isOutputTerminal, rows} from '../terminal.ts'
import {showLive} from './live-screen.ts'
import {plot} from './plot.ts'
import {isFailedRequest} from './watch.ts'

const INTERVAL_MS = 1000
/** More values than the widest terminal shows. */
const KEPT = 1000

/** @throws UsageError if stdout is not a terminal */
export function needTerminal(): void {
  if (!isOutputTerminal()) throw new UsageError('a graph needs a terminal')
}

/**
 * Draws plots below each other, with a new value every second. After the first value, it waits
 * during an outage.
 *
 * @param sample returns the newest value of each plot by its caption; unknown values are drawn as 0
 * @throws what the first sample throws; CliError (3) when a later one finds nothing, unless
 *   `waitsIfMissing` is set
 */
export async function drawPlots(
  title: () => string,
  sample: () => Promise<{[caption: string]: number | undefined}>,
  interrupt: AbortSignal,
  {waitsIfMissing = false} = {},
): Promise<void> {
  const series = new Map<string, number[]>()
  const next = async () => {
    try {
      for (const [caption, value = 0] of Object.entries(await sample())) {
        series.set(caption, [...(series.get(caption) ?? []), value].slice(-KEPT))
      }
      return {heading: title()}
    } catch (error) {
      const {exitCode, message} = describeError(error)
      const isDeleted = exitCode === ExitCode.NotFound && !waitsIfMissing
      if (series.size === 0 || isDeleted || !isFailedRequest(error)) throw error
      return {heading: `No new values, still trying: ${message}`}
    }
  }

  const draw = ({heading}: {heading: string}) => {
    // Each plot has a caption, and an empty line or the heading above it. The last line shows the
    // keys.
    const size = {width: columns(), height: Math.max(4, Math.floor((rows() - 1) / series.size) - 2)}
    const plots = [...series].map(([caption, values]) => plot(values, caption, size))
    return styled`${heading}\n${plots.join('\n\n')}`
  }

  await showLive(next, draw, {interval: INTERVAL_MS, interrupt})
}
