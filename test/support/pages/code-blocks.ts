import {expect} from 'vitest'
import {type Nats, nats, type Options} from '../run/cli.ts'

/** The command lines in the `bash` blocks of a page. */
export const readCodeBlocks = (page: string): string[][] =>
  [...page.matchAll(/```bash\n([\s\S]*?)```/g)].map(([, text]) => text!.trimEnd().split('\n'))

/**
 * Types command lines into a shell like a reader: each one after the previous has ended or, in the
 * background, has printed something. All must succeed, which for a dry run is exit code 10.
 *
 * A function among the lines is a check of the output since the previous check. The next line waits
 * until that function finds nothing missing.
 */
export async function typeInto(
  lines: (string | ((output: string) => string[]))[],
  options: Options = {},
  program: Nats = nats,
): Promise<string> {
  const shell = program.startShell(
    'while read -r -d "" line; do eval "$line" < /dev/null; echo "exit code $?"; done',
    {
      ...options,
      stdin: '',
    },
  )

  const watchOutput = () => {
    const {length: stdoutBefore} = shell.stdout()
    const {length: stderrBefore} = shell.stderr()
    return () => shell.stdout().slice(stdoutBefore) + shell.stderr().slice(stderrBefore)
  }

  let unchecked = watchOutput()
  let typed = 0
  for (const line of lines) {
    if (typeof line === 'function') {
      const findMissing = () => line(unchecked().replace(/exit code \d+$/gm, ''))
      await expect.poll(findMissing, {message: unchecked()}).toEqual([])
      unchecked = watchOutput()
      continue
    }

    const added = watchOutput()
    typed++
    shell.write(`${line}\0`)
    const codes = () => shell.stdout().match(/(?<=^|[^\n])exit code \d+$|^exit code \d+$/gm) ?? []
    await expect.poll(() => codes().length, {message: line, timeout: 120_000}).toBe(typed)

    const code = `exit code ${line.includes('--dry-run') ? 10 : 0}`
    expect(codes().at(-1), `${line}\n${added()}`).toBe(code)
    if (line.endsWith('&')) {
      await expect
        .poll(() => added().replace(/exit code 0\n/, ''), {message: line})
        .toMatch(line.includes('auth callout') ? /Listening/ : /./s)
    }
  }

  shell.end()
  await shell.done
  return shell.stdout() + shell.stderr()
}
