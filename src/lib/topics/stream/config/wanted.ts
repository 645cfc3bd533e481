// A new stream comes from a file (`streamFromFile`), or from flags and prompts (`streamFromFlags`). Besides its
// configuration, the result lists the `open` fields: the user did not give them, so other values
// can be chosen if the account or the server needs that.
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import type {ConfigFile} from '#core/jetstream/change/config-file.ts'
import {listUnsetFields, listUnsetInFile, type WantedStream} from '#core/jetstream/change/wanted.ts'
import {durationFlags, equivalentCommand} from '#core/jetstream/config/command-line.ts'
import {defaultStreamConfig, STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {describeDefaults, describeFixed} from '#core/output/prompt/ask.ts'
import {buildStream, type StreamOptions} from './flags.ts'
import {askStream, type Connect} from './questions.ts'

type NewStream = {
  wanted: WantedStream
  /** The notice with a command line that needs no prompts; only if there was a prompt. */
  equivalentCommandLine?: string
  /** Says that settings got their defaults only because nobody was asked. */
  defaultsNotice?: string
}

export function streamFromFile(
  file: ConfigFile,
  name: string | undefined,
  flags: StreamOptions,
): NewStream {
  const base = {...file.config, name: name ?? file.config.name ?? file.name}
  const config = buildStream(base as StreamConfig, flags)
  // In a file, a size of -1 means that nobody chose one. Only --max-bytes -1 insists on no limit.
  return {wanted: {config, open: listUnsetInFile(config, flags['max-bytes'])}}
}

/** Prompts for the settings that the flags lack. */
export async function streamFromFlags(
  givenName: string | undefined,
  flags: StreamOptions & {defaults?: boolean},
  connect: Connect,
): Promise<NewStream> {
  const {name, options, asked, assumesDefaults} = await askStream(givenName, flags, connect)
  const build = (chosen: StreamOptions) => buildStream(defaultStreamConfig(name), chosen)
  const open = listUnsetFields({
    max_bytes: options['max-bytes'],
    num_replicas: options.replicas,
    duplicate_window: options['dupe-window'],
  })

  const settings = {build, durations: durationFlags(STREAM_FIELDS), fields: STREAM_FIELDS}
  const unchangeableDefaults = [
    !options.storage && 'the storage (file)',
    !options.retention && 'whether it is a work queue (retention: limits)',
  ]
  return {
    wanted: {config: build(options), open},
    equivalentCommandLine: asked
      ? equivalentCommand({topic: 'stream', names: [name]}, options, settings)
      : undefined,
    defaultsNotice: assumesDefaults
      ? describeDefaults(describeFixed(unchangeableDefaults, ', and '))
      : undefined,
  }
}
