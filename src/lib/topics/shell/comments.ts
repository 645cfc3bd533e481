import {UsageError} from '#core/base/errors.ts'
import type {RunningProgram} from '#core/program.ts'
import {findCommand} from './find-command.ts'
import {split} from './split.ts'
import {withoutProgram} from './syntax.ts'

/**
 * Refuses `#word` where a command takes another argument. As a comment, it would make
 * `kv put CONFIG color #ff0000` empty the key, and `kv del CONFIG #key` delete the bucket.
 *
 * @throws UsageError
 */
export function refuseHashArgument(line: string, program: RunningProgram): void {
  if (line.trimStart().startsWith('!')) return
  for (const {words, endsWithHashWord} of split(line)) {
    if (!endsWithHashWord || !findCommand(withoutProgram(words), program)?.takesMore) continue
    // The error does not quote the word, which may be a secret.
    throw new UsageError(
      '# is ambiguous here: it can begin an argument or a comment',
      "write '#text' or # comment",
    )
  }
}
