import type {Reporter} from '../reporter.ts'
import {askYes, prompt} from './ask.ts'

const SECONDS = 15
/**
 * What a terminal delivers if its input has ended before the question (`script </dev/null`), and
 * Ctrl+C, which inquirer handles.
 */
const NOT_KEYS = ['\0', '\x03']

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
  // This kind of prompt does not show the key.
  const settings = {
    message: `Continuing in ${SECONDS} s; press a key to decide`,
    toggleMask: false,
    theme: {prefix: '!', style: {maskedText: ''}},
  }

  return prompt(async (context) => {
    const ended = new AbortController()
    const timer = setTimeout(() => ended.abort('time'), SECONDS * 1000)
    const onKey = (key = '') => NOT_KEYS.includes(key) || ended.abort('key')
    const waiting = password(settings, {...context, signal: ended.signal})
    // inquirer discards the keys that it reads until then.
    const shown = setImmediate(() => context.input.on('keypress', onKey))
    try {
      await waiting
    } catch (error) {
      if (!ended.signal.aborted) throw error
    } finally {
      clearTimeout(timer)
      clearImmediate(shown)
      context.input.off('keypress', onKey)
    }
    return ended.signal.reason !== 'time'
  })
}
