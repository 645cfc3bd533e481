// Templates put text from the sender of a message into the arguments of a program. That text cannot
// add an argument, but it must not become an option or the code of a shell either.

import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import type {Reporter} from '#core/output/reporter.ts'

const NEGATIVE_NUMBER = /^-\d+(\.\d+)?$/

/**
 * Describes an argument that a template has turned into an option, if there is one.
 *
 * @param written the arguments with their templates
 * @param filled the same arguments for a message
 */
export function findInjectedOption(written: string[], filled: string[]): string | undefined {
  const optionsEnd = written.includes('--') ? written.indexOf('--') : written.length
  const index = filled
    .slice(0, optionsEnd)
    .findIndex(
      (arg, i) => arg.startsWith('-') && !written[i]!.startsWith('-') && !NEGATIVE_NUMBER.test(arg),
    )
  return index < 0
    ? undefined
    : `argument ${index + 1} would begin with a dash, which is allowed only after --`
}

const SHELL = /(?:^|[/\\])((?:a|r?ba|c|da|fi|k|mk|tc|z)?sh|cmd|powershell|pwsh)(?:\.exe)?$/i

/** The arguments that a shell runs as code. It may follow another program, such as `env` or `sudo`. */
function findScript(argv: string[]): string[] {
  const position = argv.findIndex((word) => SHELL.test(word))
  if (position < 0) return []
  const shell = SHELL.exec(argv[position]!)![1]!.toLowerCase()
  const args = argv.slice(position + 1)
  const has = (option: RegExp, words = args) => words.some((word) => option.test(word))

  // These shells join all further arguments to their script.
  if (shell === 'cmd') return args
  if (shell === 'powershell') return has(/^-f(ile)?$/i) ? [] : args
  if (shell === 'pwsh') return has(/^-c(ommand)?$/i) ? args : []

  // In `-o pipefail`, the second word belongs to the option.
  const first = args.findIndex(
    (word, i) => !/^[-+]/.test(word) && !/^[-+]\w*o$/i.test(args[i - 1] ?? ''),
  )
  return first > 0 && has(/^(-\w*c\w*|--command)$/, args.slice(0, first)) ? [args[first]!] : []
}

/**
 * @param senderText matches a template action that has text of the sender
 * @throws UsageError if such an action is in the script of a shell; NATS_COMPAT=go only warns
 */
export function checkShellScript(
  argv: string[],
  {flag, senderText}: {flag: string; senderText: RegExp},
  reporter: Reporter,
): void {
  const [action] = findScript(argv).join('\n').match(senderText) ?? []
  if (!action) return

  const problem = `${flag}: with ${action} in the script of a shell, the sender of a message can run commands`
  const hint = `read the subject from NATS_REQUEST_SUBJECT and the body from stdin, or pass an argument: sh -c 'echo "$1"' -- ${action}`
  if (!followsGoClient()) throw new UsageError(problem, hint)
  reporter.warn(`${problem}; ${hint}`)
}
