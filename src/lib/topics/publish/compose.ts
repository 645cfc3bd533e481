import type {Codecs} from '#core/codecs/codecs.ts'
import {Composer} from '#core/message/composer.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {PublishFlags} from './flags.ts'

/** The source of the messages of a command line: its argument, stdin, or records. */
export async function createComposer(
  args: {subject?: string; body?: string},
  flags: PublishFlags,
  codecs: Codecs,
  reporter: Reporter,
): Promise<Composer> {
  return new Composer({
    reporter,
    ...args,
    header: flags.header,
    forceStdin: flags['force-stdin'],
    templates: flags.templates,
    framing: flags.ndjson ? 'ndjson' : (flags['send-on'] as 'newline' | 'eof'),
    timed: flags.pace !== undefined,
    // Without --encode, the schema of records is for comparing `decoded` with the body.
    encoder: flags.ndjson && !flags.encode ? undefined : await codecs.encoder(flags),
    openDecodedCheck: async () => {
      const {openDecodedCheck} = await import('#core/codecs/edited.ts')
      return openDecodedCheck(
        codecs.schemaOptions(flags),
        'to publish "decoded", pass --encode FORMAT',
        reporter,
      )
    },
  })
}
