import type {FlagShape} from '#core/base/flag-words.ts'
import type {OptionToken, Token} from './tokens.ts'

/** What a flag can declare besides the options of oclif. */
export type FlagFacts = {
  /** Other names, which help and completion do not show. */
  hiddenAliases?: string[]
  /** A flag `force` that overrides no refusal, so that it can be given as -y or --yes. */
  onlySkipsQuestion?: boolean
  /** The command gets `false` for `=false`, although the switch has no `--no-` form. */
  canBeOff?: boolean
  /** The next word is never the value of this switch. */
  isNoSetting?: boolean
  /** Its value is one subject, in which a comma separates nothing. */
  isOneSubject?: boolean
  /** For help: the environment variable that is read without the flag. */
  variable?: string
  /** For help: what applies without the switch. */
  fallback?: string

  quantity?: 'duration' | 'number'
  /** -1 means no limit. */
  canBeUnlimited?: boolean
  /** A duration that deletes something if it is too short. */
  isLifetime?: boolean
  /** Values by other words for them, in lower case. */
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
