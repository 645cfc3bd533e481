import type {Reporter} from '../reporter.ts'
import {askYes, prompt} from './ask.ts'

const SECONDS = 15
/**
 * These do not count as a pressed key. A terminal delivers NUL if its input has ended before the
 * question (`script </dev/null`), and inquirer itself handles Ctrl+C.
 */
const IGNORED_KEYS = ['\0', '\x03']

/** Continues by itself after some time. Only after a key does it ask, like `askYes`. */
export async function askTimed(
  question: string,
  flag: string,
  reporter: Reporter,
): Promise<boolean> {
  if (await waitForKey()) return askYes(question, flag)
  reporter.inform(`No key was pressed, continuing; ${flag} skips this wait`)
  return true
}

/** @returns whether a key was pressed in time */
async function waitForKey(): Promise<boolean> {
  const {password} = await import('@inquirer/prompts')
  // A password prompt shows the message, but not the key. Its answer is not used: the first key or
  // the timer aborts it, and the reason of the abort says which.
  const settings = {
    message: `Continuing in ${SECONDS} s; press a key to decide`,
    toggleMask: false,
    theme: {prefix: '!', style: {maskedText: ''}},
  }

  return prompt(async (context) => {
    const closePrompt = new AbortController()
    const timer = setTimeout(() => closePrompt.abort('time'), SECONDS * 1000)
    const onKey = (key = '') => {
      if (!IGNORED_KEYS.includes(key)) closePrompt.abort('key')
    }
    const waiting = password(settings, {...context, signal: closePrompt.signal})
    // inquirer discards the keys that it reads in this turn of the event loop. So do we.
    const startListening = setImmediate(() => context.input.on('keypress', onKey))
    try {
      await waiting
    } catch (error) {
      if (!closePrompt.signal.aborted) throw error
    } finally {
      clearTimeout(timer)
      clearImmediate(startListening)
      context.input.off('keypress', onKey)
    }
    return closePrompt.signal.reason !== 'time'
  })
}
