/** A `bash` block of a page, with the `text` block that follows it and shows its output. */
export type Example = {commands: string[]; shown: string[]}

const EXAMPLE = /^```bash\n(.*?)\n```\n(?:\n```text\n(.*?)\n```\n)?/gms
const TIME = /(\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d/g
/** Stands for lines that the page omits. */
const OMISSION = '…'

export const readExamples = (page: string): Example[] =>
  [...page.matchAll(EXAMPLE)].map(([, commands = '', shown]) => ({
    commands: commands.split('\n'),
    shown: shown?.split('\n') ?? [],
  }))

/**
 * Returns the shown lines that the output lacks. Their order does not count, because stdout and
 * stderr can race.
 */
export function findMissingLines(shown: string[], output: string): string[] {
  const normalize = (line: string) => line.replace(TIME, '<time>').trimEnd()
  const printed = new Set(output.split(/[\r\n]/).map(normalize))

  return shown.filter((line) => line !== '' && line !== OMISSION && !printed.has(normalize(line)))
}
