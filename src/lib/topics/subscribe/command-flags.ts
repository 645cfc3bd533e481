import {UsageError} from '#core/base/errors.ts'
import {durationFlag, type FlagValues, textFlag, withDefaultsInHelp} from '#core/flags/flags.ts'
import {drainFlags} from '#core/message/drain.ts'
import {splitCommand} from '#core/message/program.ts'

/** The exit code that terminates a message: EX_DATAERR of sysexits.h. */
export const TERMINATE_CODE = 65
const NAK_DELAY_MS = 5000
/** An action of our templates. Those of other programs, such as `{{.Id}}`, are ordinary text. */
const TEMPLATE = /\{\{\s*[A-Z\d].*?\}\}/

export const commandFlags = withDefaultsInHelp(
  {
    command: textFlag(
      'COMMAND',
      'Run this program for each message, and acknowledge it on success',
    ),
    'nak-delay': durationFlag({summary: 'Time until a message is redelivered if --command fails'}),
    ...drainFlags,
  },
  {'nak-delay': '5s'},
)

export const COMMAND_HELP = `--command runs a program for one message at a time, without a shell. It gets the body on stdin and in NATS_REQUEST_BODY, and the subject in NATS_REQUEST_SUBJECT. Exit code 0 acknowledges the message, ${TERMINATE_CODE} terminates it, and any other has it redelivered after --nak-delay. If the program failed for a message, the exit code is 9. A signal kills the running program, unless it is SIGTERM and --drain-timeout is given.`

/** The program gets the messages as they were published, and nothing else is printed. */
export const COMMAND_CONTRADICTIONS = [
  'no-ack',
  'json',
  'raw',
  'format',
  'decode',
  'schema',
] as const

export type MessageCommand = {
  argv: [string, ...string[]]
  /** In milliseconds. */
  nakDelay: number
  /** In milliseconds. */
  drainTimeout?: number
}

/**
 * Returns undefined without --command.
 *
 * @throws UsageError
 */
export function readCommand(flags: FlagValues<typeof commandFlags>): MessageCommand | undefined {
  const {command, 'nak-delay': nakDelay, 'drain-timeout': drainTimeout} = flags
  if (command === undefined) {
    if (nakDelay === undefined && drainTimeout === undefined) return undefined
    const flag = nakDelay === undefined ? '--drain-timeout' : '--nak-delay'
    throw new UsageError(`${flag} needs --command`, `add --command, or omit ${flag}`)
  }

  const [template] = TEMPLATE.exec(command) ?? []
  if (template) {
    throw new UsageError(
      `--command: ${template} is not expanded, because message data is never inserted into a command line`,
      'read the body from stdin, and the subject from NATS_REQUEST_SUBJECT',
    )
  }

  const argv = splitCommand(command, '--command')
  return {argv, nakDelay: nakDelay ?? NAK_DELAY_MS, drainTimeout}
}
