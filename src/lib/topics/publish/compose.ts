// A record is the JSON of a message, as `subscribe --json` prints it. With --decode it also has the
// field `decoded`, the value of its body. --encode publishes that value. Otherwise the body is
// published, and a record whose `decoded` was edited is refused, because the edit would be lost.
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
    // --pace needs the time of each record.
    timed: flags.pace !== undefined,
    // `codecs.encoder` refuses --schema without --encode, but the check of records needs --schema.
    encoder: flags.ndjson && !flags.encode ? undefined : await codecs.encoder(flags),
    // Called for the first record with `decoded`, unless there is an encoder.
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
