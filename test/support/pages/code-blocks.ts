import {expect} from 'vitest'
import {type Nats, nats, type Options} from '../run/cli.ts'

/** The command lines in the `bash` blocks of a page. */
export const readCodeBlocks = (page: string): string[][] =>
  [...page.matchAll(/```bash\n([\s\S]*?)```/g)].map(([, text]) => text!.trimEnd().split('\n'))

/**
 * Types command lines into a shell like a reader: each one after the previous has ended or, in the
 * background, has printed something. All must succeed, which for a dry run is exit code 10.
 */
export async function typeInto(
  lines: string[],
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

  for (const [i, line] of lines.entries()) {
    const {length: stdoutBefore} = shell.stdout()
    const {length: stderrBefore} = shell.stderr()
    const added = () => shell.stdout().slice(stdoutBefore) + shell.stderr().slice(stderrBefore)
    shell.write(`${line}\0`)
    const codes = () => shell.stdout().match(/(?<=^|[^\n])exit code \d+$|^exit code \d+$/gm) ?? []
    await expect.poll(() => codes().length, {message: line, timeout: 120_000}).toBe(i + 1)

    const code = `exit code ${line.includes('--dry-run') ? 10 : 0}`
    expect(codes()[i], `${line}\n${added()}`).toBe(code)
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
