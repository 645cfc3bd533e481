import {sanitize} from '../sanitize.ts'
import {prompt} from './ask.ts'

const SECONDS = 15
/** What a terminal delivers if its input has ended before the question: `script </dev/null`. */
const ENDED_INPUT = '\0'

/** Like `askYes`, but the answer is yes if nobody presses a key in time. */
export async function askTimed(
  question: string,
  flag: string,
  warn: (text: string) => void,
): Promise<boolean> {
  const {confirm} = await import('@inquirer/prompts')
  const message = `${sanitize(question)} (continues after ${SECONDS} s without a key)`
  return prompt(async (context) => {
    const expiry = new AbortController()
    const timer = setTimeout(() => expiry.abort(), SECONDS * 1000)
    const onKey = (key?: string) => {
      if (key !== ENDED_INPUT) clearTimeout(timer)
    }
    const answer = confirm({message, default: false}, {...context, signal: expiry.signal})
    // inquirer discards the keys that it reads until then.
    const shown = setImmediate(() => context.input.on('keypress', onKey))
    try {
      return await answer
    } catch (error) {
      if (!expiry.signal.aborted) throw error
      warn(`No key was pressed, continuing; ${flag} skips this question`)
      return true
    } finally {
      clearTimeout(timer)
      clearImmediate(shown)
      context.input.off('keypress', onKey)
    }
  })
}
