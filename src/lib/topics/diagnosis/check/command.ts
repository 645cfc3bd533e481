import type {Interfaces} from '@oclif/core'
import type {GoCompatibility} from '#core/base/compat.ts'
import {CliError, type ErrorDescription, Exit, UsageError} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {delay} from '#core/base/timer.ts'
import {NatsCommand} from '#core/command.ts'
import {describeReadError} from '#core/connection/login/location.ts'
import {
  durationFlag,
  Flags,
  textOrNoneFlag,
  withDefaultsInHelp,
  withGroups,
} from '#core/flags/flags.ts'
import {replaceFile} from '#core/os/files.ts'
import type {Text} from '#core/output/sanitize.ts'
import {type CheckFormat, FORMATS, NAMESPACE, renderNagios, toRecord} from './render.ts'
import {
  type CheckResult,
  CODES,
  findWorstLevel,
  type MonitoringCheck,
  runAll,
  type Task,
} from './run.ts'
import {describeZeroThreshold} from './zero-threshold.ts'

const namespaceFlag = Flags.custom<string>({
  helpValue: 'NAME',
  parse: async (text) => {
    if (/^[A-Za-z_:][\w:]*$/.test(text)) return text
    throw new UsageError(
      `--namespace: ${quote(text)} is not a valid prefix for metrics`,
      'use letters, digits and _',
    )
  },
})

export const outputFlags = (format: CheckFormat) =>
  withDefaultsInHelp(
    {
      format: Flags.custom<CheckFormat>({options: [...FORMATS]})({
        helpValue: 'FORMAT',
        summary: 'Format of the result',
      }),
      namespace: namespaceFlag({summary: 'Prefix of Prometheus metrics'}),
      outfile: textOrNoneFlag('FILE', 'Write the result to a file instead of stdout'),
    },
    {format, namespace: NAMESPACE},
  )

export const wait = durationFlag({
  summary: 'Repeat the check until it is OK, for at most this long',
})

export const commonFlags = {...outputFlags('nagios'), wait}

/**
 * Replaces the file of --outfile at once, because collectors of Prometheus may read it at any time.
 */
export function writeOutfile(path: string, text: Text): void {
  try {
    replaceFile(path, `${text}\n`, 0o644)
  } catch (error) {
    throw new CliError(`--outfile: cannot write ${quote(path)}: ${describeReadError(error)}`, {
      cause: error,
    })
  }
}

const GROUPS = {
  'What to check': ['name', 'stream', 'consumer'],
  'Messages and subjects': ['msgs-warn', 'msgs-critical', 'subjects-warn', 'subjects-critical'],
  'Progress of the consumer': [
    'outstanding-ack-critical',
    'waiting-critical',
    'unprocessed-critical',
    'last-delivery-critical',
    'last-ack-critical',
    'redelivery-critical',
    'pinned',
  ],
  'Use of resources': [
    'cpu-warn',
    'cpu-critical',
    'mem-warn',
    'mem-critical',
    'store-warn',
    'store-critical',
    'conn-warn',
    'conn-critical',
    'subs-warn',
    'subs-critical',
    'streams-warn',
    'streams-critical',
    'consumers-warn',
    'consumers-critical',
  ],
  Replicas: [
    'peer-expect',
    'peer-lag-critical',
    'peer-seen-critical',
    'replicas',
    'replica-seen-critical',
    'replica-lag-critical',
  ],
  'Mirrors and sources': ['lag-critical', 'seen-critical', 'min-sources', 'max-sources'],
  'Uptime and configuration': [
    'uptime-warn',
    'uptime-critical',
    'auth-required',
    'tls-required',
    'js-required',
    'tls-cert-warn',
    'tls-cert-crit',
  ],
  'Reporting the result': ['format', 'namespace', 'outfile', 'wait'],
}

const RETRY_MS = 500

/**
 * Base class of the check commands: prints results in the selected format, and exits with the code
 * of their level.
 */
export abstract class CheckCommand extends NatsCommand {
  static override goClient: GoCompatibility = {isCheck: true}

  static override exitCodes = {
    0: 'OK',
    1: 'warning',
    2: 'critical, or no answer',
    3: 'unknown: the command line is invalid, or a file cannot be read',
  }

  /** `--format` cannot be combined with `--json`. */
  static override contradictions = [{format: ['json' as const]}]

  /** An error in this program must not raise an alert about the checked object. */
  protected override toExitCode({exitCode}: ErrorDescription): number {
    // Codes above 128 stand for signals, such as 130 for Ctrl+C.
    return exitCode > 128 ? exitCode : CODES.unknown
  }

  /** Runs checks, and repeats them until all are OK or `wait` milliseconds have passed. */
  protected async untilOk(tasks: readonly Task[], wait = 0): Promise<CheckResult[]> {
    const end = performance.now() + wait
    let previous = ''
    for (;;) {
      const results = await runAll(
        tasks,
        this.globals.trace ? (text) => this.inform(text) : undefined,
      )
      const statuses = results.flatMap((result) => result.statuses)
      const level = findWorstLevel(statuses)
      const left = end - performance.now()
      if (level === 'ok' || left <= 0) return results

      const {text} = statuses.find((status) => status.level === level)!
      // Ignore numbers, because they change with each attempt.
      const gist = text.replace(/[\d.]+/g, '')
      if (gist !== previous) this.notice(`${level.toUpperCase()}: ${text}; trying again`)
      previous = gist
      await delay(Math.min(RETRY_MS, left))
    }
  }

  /**
   * Prints or writes a result, and exits with the code of its level. Metrics contain the status, so
   * their code is 0. With code 0 it returns the record, or undefined if that went to a file.
   */
  protected async report<T extends object>(
    record: T,
    level: keyof typeof CODES,
    {format, outfile}: {format: CheckFormat; outfile?: string},
    renderers: {[format in CheckFormat]: () => Text | Promise<Text>},
  ): Promise<T | undefined> {
    const text = await renderers[this.jsonOutput ? 'json' : format]()
    if (outfile === undefined) this.log(text)
    else writeOutfile(outfile, text)
    const result = outfile === undefined ? record : undefined
    const code = format === 'prometheus' ? CODES.ok : CODES[level]
    if (code === CODES.ok) return result
    throw new Exit(code, result)
  }
}

/** Creates the base class of the command for a check. */
export function createCheckCommand<F extends Interfaces.FlagInput>(check: MonitoringCheck<F>) {
  abstract class SingleCheck extends CheckCommand {
    static override flags = withGroups(GROUPS, {...check.flags, ...commonFlags})

    async run() {
      const {flags, raw} = await this.parse(SingleCheck)
      const {format = 'nagios', outfile, namespace, wait} = flags
      const task = {
        check,
        prepared: check.prepare(flags as unknown as Interfaces.InferredFlags<F>),
        settings: await this.settings(),
      }

      for (const token of raw) {
        if (token.type !== 'flag') continue
        const value = (flags as {[name: string]: unknown})[token.flag]
        const given = {name: token.flag, text: token.input, value}
        const warning = describeZeroThreshold(check, given, Boolean(wait))
        if (warning) this.warn(warning)
      }

      const [result] = (await this.untilOk([task], wait)) as [CheckResult]
      const record = toRecord(result)
      return this.report(
        record,
        findWorstLevel(result.statuses),
        {format, outfile},
        {
          json: () => toJson(record, 2),
          nagios: () => renderNagios(result),
          text: async () => (await import('./render-text.ts')).renderCheckText(result),
          prometheus: async () =>
            (await import('./prometheus.ts')).renderMetrics([result], namespace),
        },
      )
    }
  }
  return SingleCheck
}
