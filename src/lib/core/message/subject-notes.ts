import {isErrorTerminal} from '../output/terminal.ts'
import {describeUnlikelySubject} from './unlikely-subject.ts'

/** Warns of the subjects of a subscription that will not match what they seem to. */
export function warnOfUnlikelySubjects(subjects: string[], warn: (text: string) => void): void {
  for (const subject of subjects) {
    const problem = describeUnlikelySubject(subject)
    if (problem) warn(`WARNING: ${problem}`)
  }
}

/**
 * Whether to tell the user that a subject is written like the name of a stream. Only a request
 * could show that it is one, so scripts do not get this guess.
 */
export const looksLikeStream = (subject: string): boolean =>
  /^[A-Z][A-Z\d_-]+$/.test(subject) && isErrorTerminal()
