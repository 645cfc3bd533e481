import type {Json} from '#core/base/json.ts'
import {parseDuration} from '#core/base/units.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'
import type {ConfigFile} from '#core/jetstream/change/edit.ts'
import type {WantedConsumer} from '#core/jetstream/change/wanted.ts'
import {describeReplacedWait} from '#core/jetstream/change/warnings.ts'
import {durationFlags, equivalentCommand} from '#core/jetstream/config/command-line.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import {INDIRECT_FLAGS} from '#core/jetstream/config/indirect-flags.ts'
import {describeDefaults, describeFixed, KEYS_NOTICE} from '#core/output/prompt/ask.ts'
import {shouldAsk} from '#core/output/prompt/questions.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {writeError} from '#core/output/stdout.ts'
import {applyOptions, buildConsumer, newConsumer, type Place, withName} from './build.ts'
import type {ConsumerOptions} from './flags.ts'
import {askConsumer, askName, listOpenQuestions} from './questions.ts'
import {checkStart, correctStart} from './start.ts'

const DURATIONS = [...durationFlags(CONSUMER_FIELDS), 'backoff-min', 'backoff-max']

export type NewConsumer = {
  config: ConsumerConfig
  /** Names the equivalent command, if a setting was asked for. */
  equivalentCommandLine?: string
  /** Whether settings got their defaults only because nobody was asked. */
  assumesDefaults?: boolean
}

/**
 * The configuration of a new consumer, from its flags and from prompts for what is missing.
 *
 * @param givenFlags the names of the flags on the command line
 */
export async function fromFlags(
  consumer: string | undefined,
  flags: ConsumerOptions & {defaults?: boolean},
  givenFlags: Set<string>,
  place: Place | undefined,
  reporter: Reporter,
): Promise<NewConsumer> {
  const hasOpenQuestions = listOpenQuestions(flags, givenFlags).length > 0
  const asks = hasOpenQuestions && shouldAsk('optional')
  const assumesDefaults = hasOpenQuestions && !asks
  const asksName = consumer === undefined && !flags.ephemeral
  if (asks || asksName) writeError(KEYS_NOTICE)

  const name = asksName ? await askName() : consumer
  const options = asks ? await askConsumer(name, flags, givenFlags, place, reporter) : flags

  const now = new Date()
  const unnamed = buildConsumer(reporter, newConsumer(options), options, now)
  const config = name ? withName(unnamed, name, flags.ephemeral) : unnamed
  if (!place || !(asks || asksName)) return {config, assumesDefaults}

  const build = (chosen: ConsumerOptions) => applyOptions(newConsumer(chosen), chosen, now)
  const words = ['consumer', 'add', place.stream]
  if (name) words.push(name)
  if (options.ephemeral) words.push('--ephemeral')
  if (options.pull) words.push('--pull')
  // Without `fields`: the default of a field can be another one in this stream or account.
  const equivalentCommandLine = equivalentCommand(words, options, {build, durations: DURATIONS})
  return {config, equivalentCommandLine, assumesDefaults}
}

/** The name is that of the argument, or else in the configuration, or else beside it. */
export function fromFile(
  file: ConfigFile,
  consumer: string | undefined,
  flags: ConsumerOptions,
  reporter: Reporter,
): NewConsumer {
  const {config} = file
  const name = consumer || (config.name || config.durable_name ? undefined : file.name)
  const named = name ? withName(config, name, flags.ephemeral) : config
  const built = buildConsumer(reporter, named, flags)
  const replaced = flags.backoff && describeReplacedWait(built)
  if (replaced) reporter.warn(replaced)
  return {config: built}
}

/**
 * Checks the start of a new consumer, and notes which of its fields the user gave.
 *
 * @param givenFlags the names of the flags on the command line
 * @throws as checkStart
 */
export async function toWantedConsumer(
  {api, stream}: Place,
  {config, assumesDefaults}: NewConsumer,
  flags: ConsumerOptions,
  givenFlags: Set<string>,
  file: Json = {},
): Promise<WantedConsumer> {
  if (flags.deliver) await checkStart(api, stream, config, api.reporter)
  const isNamed = (field: string) =>
    field in file ||
    [CONSUMER_FIELDS[field]?.flag, ...(INDIRECT_FLAGS[field] ?? [])].some((flag = '') =>
      givenFlags.has(flag),
    )

  const relative: WantedConsumer['relative'] = []
  if (parseDuration(flags.deliver ?? '')) relative.push('opt_start_time')
  // With --defaults, the same command pauses the consumer again.
  if (parseDuration(flags.pause ?? '') && assumesDefaults) relative.push('pause_until')
  return {
    stream,
    config: await correctStart(api, stream, config, api.reporter),
    named: Object.keys(CONSUMER_FIELDS).filter(isNamed),
    relative,
    assumesDefaults,
  }
}

export const describeAssumed = (config: ConsumerConfig, flags: ConsumerOptions): string =>
  describeDefaults(
    describeFixed([
      !flags.pull && !config.deliver_subject && 'pull mode',
      !flags.deliver && `deliver ${config.deliver_policy}`,
      !flags.ack && `ack ${config.ack_policy}`,
      !flags.replay && `replay ${config.replay_policy}`,
    ]),
  )
