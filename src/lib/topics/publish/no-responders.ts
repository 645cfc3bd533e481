import {CliError, ExitCode} from '#core/base/errors.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'

/** Throws an error again, with a hint if nothing has responded because the subject names a stream. */
export async function throwWithStreamHint(
  error: unknown,
  subject: string | undefined,
  openApi: () => Promise<JetStreamApi>,
): Promise<never> {
  if (subject && error instanceof CliError && error.exitCode === ExitCode.NoResponders) {
    const {suggestStreamSubjects} = await import('#core/jetstream/hints/subjects.ts')
    const hint = await openApi().then(
      (api) => suggestStreamSubjects(api, subject),
      () => undefined,
    )
    error.hint = hint ?? error.hint
  }
  throw error
}
