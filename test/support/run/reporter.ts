import {forwardTo} from '#core/output/reporter.ts'

/** A reporter that adds its lines to a list. */
export const recordIn = (lines: string[]) => forwardTo(({text}) => lines.push(text))
