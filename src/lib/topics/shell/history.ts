import {LineEditor} from '#core/output/prompt/line-editor.ts'
import {readSavedLines} from './saved-lines.ts'
import type {Shell} from './shell.ts'

export {remember, savedForm} from './saved-lines.ts'

/** Reads lines for a shell, with the history of its context. */
export const createLineEditor = (shell: Shell): LineEditor =>
  new LineEditor({
    prompt: `${shell.place}> `,
    history: readSavedLines(shell.context) ?? [],
    complete: (line) => shell.complete(line),
  })
