import {duration} from './human.ts'
import {cut} from './layout/width.ts'
import {sanitize} from './sanitize.ts'
import {clearProgress, showProgress} from './stdout.ts'
import {isErrorTerminal, screen} from './terminal.ts'

/**
 * Runs work that has no measurable progress. If stderr is a terminal, one line shows the elapsed
 * time and the text that was last passed to `show`.
 */
export async function withStatusLine<T>(
  work: (show: (text: string) => void) => Promise<T>,
): Promise<T> {
  if (!isErrorTerminal()) return work(() => {})

  const started = performance.now()
  const show = (text: string) => {
    const elapsed = duration(Math.floor((performance.now() - started) / 1000) * 1000)
    // A line wider than the terminal could not be overwritten.
    const line = sanitize(`[${elapsed}] ${text}`).replace(/\s+/g, ' ')
    showProgress(cut(line, screen(2).columns - 1))
  }

  try {
    return await work(show)
  } finally {
    clearProgress()
  }
}
