// The one place that decides whether a question is asked. Scripts can have a terminal too.
import {isErrorTerminal, isInputTerminal} from '../terminal.ts'

/**
 * - `required`: without an answer, the command fails.
 * - `optional`: without a terminal, and in CI, the command continues without asking.
 * - `timed`: like `optional`, for command lines that an earlier release ran without a question. It
 *   is also skipped if stderr is redirected, and the command continues if nobody presses a key.
 */
export type QuestionKind = 'required' | 'optional' | 'timed'

/** @param options.needsStderr whether a redirected stderr counts as having no terminal */
export function shouldAsk(kind: QuestionKind, {needsStderr = kind === 'timed'} = {}): boolean {
  if (kind !== 'required' && isCi()) return false
  return isInputTerminal() && (!needsStderr || isErrorTerminal())
}

const isCi = (): boolean => !/^(|0|false)$/i.test(process.env.CI ?? '')

/** Why an optional question was not asked. */
export const describeSkipping = (): string => (isInputTerminal() ? 'CI is set' : 'Not a terminal')
