import {describeUnlikelySubject} from './unlikely-subject.ts'

/** Warns of the subjects of a subscription that will not match what they seem to. */
export function warnOfUnlikelySubjects(subjects: string[], warn: (text: string) => void): void {
  for (const subject of subjects) {
    const problem = describeUnlikelySubject(subject)
    if (problem) warn(`WARNING: ${problem}`)
  }
}
