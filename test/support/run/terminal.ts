export type Size = {cols?: number; rows?: number}

export const quote = (word: string) => `'${word.replaceAll("'", `'\\''`)}'`

/** The program and arguments that run a shell script in a terminal without echo. */
export function wrapInTerminal(
  script: string,
  {cols = 80, rows = 24}: Size,
): [command: string, args: string[]] {
  const inner = `stty cols ${cols} rows ${rows} -echo; ${script}`
  // BSD's `script` takes the command as separate words.
  return [
    'script',
    process.platform === 'darwin'
      ? ['-q', '/dev/null', 'sh', '-c', inner]
      : ['-qefc', inner, '/dev/null'],
  ]
}

/** A command that runs its argument in a terminal. */
export const IN_TERMINAL =
  process.platform === 'darwin' ? 'script -q /dev/null sh -c' : 'script /dev/null -qefc'

/** Joins the lines of errors and hints, which a terminal shows wrapped. */
export const unwrap = (screen: string) => screen.replaceAll(/\r\n {6}(?! )/g, ' ')
