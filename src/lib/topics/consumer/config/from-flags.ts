import {durationFlags, equivalentCommand} from '../../../core/jetstream/config/command-line.ts'
import {CONSUMER_FIELDS} from '../../../core/jetstream/config/consumer-fields.ts'
import type {ConsumerConfig} from '../../../core/jetstream/consumers.ts'
import {buildConsumer, named, newConsumer} from './build.ts'
import type {ConsumerOptions} from './flags.ts'
import type {Place} from './proposals.ts'
import {askConsumer, askMode, askName} from './questions.ts'

const DURATIONS = [...durationFlags(CONSUMER_FIELDS), 'backoff-min', 'backoff-max']

/**
 * The configuration of a new consumer, from its flags and from prompts for what is missing.
 *
 * @param given the flags on the command line
 * @returns also the equivalent command, if a setting was asked for
 */
export async function fromFlags(
  consumer: string | undefined,
  flags: ConsumerOptions & {defaults?: boolean},
  given: Set<string>,
  place: Place | undefined,
): Promise<{config: ConsumerConfig; command?: string}> {
  const name = consumer ?? (flags.ephemeral ? undefined : await askName())
  const mode = await askMode(flags)
  const {options, asked} = flags.defaults
    ? {options: mode, asked: false}
    : await askConsumer(mode, given, place)

  const now = new Date()
  const build = (chosen: ConsumerOptions) => buildConsumer(newConsumer(chosen), chosen, now)
  const config = name ? named(build(options), name, flags.ephemeral) : build(options)
  const hasPrompted = asked || name !== consumer || !(flags.pull || flags.target)
  if (!place || !hasPrompted) return {config}

  const words = ['consumer', 'add', place.stream]
  if (name) words.push(name)
  if (options.ephemeral) words.push('--ephemeral')
  if (options.pull) words.push('--pull')
  // Without `fields`: the default of a field can be another one in this stream or account.
  return {config, command: equivalentCommand(words, options, {build, durations: DURATIONS})}
}
