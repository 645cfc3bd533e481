import type {ConsumerConfig} from '../../../core/jetstream/api/consumers.ts'
import {durationFlags, equivalentCommand} from '../../../core/jetstream/config/command-line.ts'
import {CONSUMER_FIELDS} from '../../../core/jetstream/config/consumer-fields.ts'
import {shouldAsk} from '../../../core/output/prompt/questions.ts'
import {applyOptions, buildConsumer, named, newConsumer} from './build.ts'
import type {ConsumerOptions} from './flags.ts'
import type {Place} from './proposals.ts'
import {askConsumer, askName, listOpenQuestions} from './questions.ts'

const DURATIONS = [...durationFlags(CONSUMER_FIELDS), 'backoff-min', 'backoff-max']

export type NewConsumer = {
  config: ConsumerConfig
  /** The equivalent command, if a setting was asked for. */
  command?: string
  /** Whether settings got their defaults only because nobody was asked. */
  assumesDefaults?: boolean
}

/**
 * The configuration of a new consumer, from its flags and from prompts for what is missing.
 *
 * @param given the flags on the command line
 */
export async function fromFlags(
  consumer: string | undefined,
  flags: ConsumerOptions & {defaults?: boolean},
  given: Set<string>,
  place: Place | undefined,
): Promise<NewConsumer> {
  const name = consumer ?? (flags.ephemeral ? undefined : await askName())
  const settled = {...flags, defaults: flags.defaults || !shouldAsk('optional')}
  const open = listOpenQuestions(settled, given)
  const assumesDefaults = listOpenQuestions(flags, given).length > open.length
  const asks = open.length > 0
  const options = asks ? await askConsumer(name, settled, given, place) : flags

  const now = new Date()
  const unnamed = buildConsumer(newConsumer(options), options, now)
  const config = name ? named(unnamed, name, flags.ephemeral) : unnamed
  const hasPrompted = asks || name !== consumer
  if (!place || !hasPrompted) return {config, assumesDefaults}

  const build = (chosen: ConsumerOptions) => applyOptions(newConsumer(chosen), chosen, now)
  const words = ['consumer', 'add', place.stream]
  if (name) words.push(name)
  if (options.ephemeral) words.push('--ephemeral')
  if (options.pull) words.push('--pull')
  // Without `fields`: the default of a field can be another one in this stream or account.
  const command = equivalentCommand(words, options, {build, durations: DURATIONS})
  return {config, command, assumesDefaults}
}
