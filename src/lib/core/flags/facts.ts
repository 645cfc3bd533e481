import type {FlagShape} from '#core/base/flag-words.ts'
import type {OptionToken, Token} from './tokens.ts'

/** What a flag can declare besides the options of oclif. */
export type FlagFacts = {
  /** Other names, which help and completion do not show. */
  hiddenAliases?: string[]
  /** This --force only skips a prompt, and disables no check. So -y and --yes are its aliases. */
  onlySkipsQuestion?: boolean
  /** The command gets `false` for `=false`, although the switch has no `--no-` form. */
  canBeOff?: boolean
  /** In a command with `takesPrintedValues`, a `true` after this switch is still an argument. */
  neverTakesNextWord?: boolean
  /** Its value is one subject, in which a comma separates nothing. */
  isOneSubject?: boolean
  /** For help: the environment variable that is read without the flag. */
  variable?: string
  /** For help: what applies without the switch. */
  fallback?: string

  // The following apply only with `takesPrintedValues`: such a command accepts values as `info` and
  // --json print them.
  /** A `duration` can be given in nanoseconds, and a `number` with commas. */
  quantity?: 'duration' | 'number'
  /** -1 means no limit, and can be written as `unlimited`. */
  canBeUnlimited?: boolean
  /** Too short a duration deletes data, so only whole minutes are accepted in nanoseconds. */
  isLifetime?: boolean
  /** Other words, in lower case, and the values that they stand for: `{disk: 'file'}`. */
  spellings?: {[word: string]: string}
  /** Replaces, keeps or drops a flag before its value is parsed, or throws a UsageError. */
  translate?: (token: OptionToken & {value: string}, line: Token[]) => Token[] | 'keep' | 'drop'
}

export type DeclaredFlag = FlagShape &
  FlagFacts & {
    hidden?: boolean
    helpValue?: string | string[]
    multiple?: boolean
    required?: boolean
    options?: readonly string[]
  }

export type DeclaredFlags = {[name: string]: DeclaredFlag}
