import {basename, join} from 'node:path'
import {UsageError} from '#core/base/errors.ts'
import {quote, quoteForShell} from '#core/base/text.ts'
import {readBashLine} from './bash-line.ts'

/** A word that can be completed at the cursor, with a short description. */
export type Candidate = {value: string; about?: string}

/** What completion needs to know about one shell. */
export type ShellAdapter = {
  /**
   * Registers the completion: it runs `nats __complete SHELL …` and shows the lines that this
   * prints.
   */
  script: string
  /**
   * The file that the shell loads, in the XDG folders for data or configuration. `next` tells
   * the user how to activate it.
   */
  locateScript(folders: {data: string; config: string}): {file: string; next: string}
  /**
   * Reads the arguments that the script passes.
   *
   * @returns the words after the program's name, up to the cursor; `print` formats a candidate for
   *   the last one, or returns undefined if the shell cannot insert it. `files` if the shell should
   *   complete a file name.
   */
  read(
    args: string[],
  ): {words: string[]; print: (candidate: Candidate) => string | undefined} | 'files'
}

const bashScript = `# Completion of nats for bash. It belongs in ~/.local/share/bash-completion/completions/nats,
# where \`nats completion bash --install\` puts it.
_nats() {
  local program=$1 line mode=
  COMPREPLY=()
  # An alias is no program.
  type -P -- "\${program/#\\~/$HOME}" >/dev/null && program=\${program/#\\~/$HOME} || program=nats
  while IFS= read -r line; do
    if [[ $mode ]]; then COMPREPLY+=("$line"); else mode=$line; fi
  done < <("$program" __complete bash "$COMP_WORDBREAKS" "\${COMP_LINE:0:COMP_POINT}" 2>/dev/null)
  # bash 3.2 of macOS has no compopt.
  case $mode in
    files) compopt -o default 2>/dev/null || _nats_paths -f "$2" ;;
    folders) compopt -o dirnames 2>/dev/null || _nats_paths -d "$2" ;;
  esac
}
_nats_paths() {
  local path
  while IFS= read -r path; do
    [[ -d $path ]] && path+=/
    COMPREPLY+=("$(printf %q "$path")")
  done < <(compgen "$1" -- "$2")
}
complete -F _nats nats nats.js
`

/** Characters that bash interprets outside of quotes. */
const SPECIAL = /[^\w@%+=:,./\u0080-\uffff-]/g

export const bash: ShellAdapter = {
  script: bashScript,
  locateScript({data}) {
    const file = join(
      process.env.BASH_COMPLETION_USER_DIR || join(data, 'bash-completion'),
      'completions',
      'nats',
    )
    const next = `Open a new shell to use it. Without the package bash-completion, add to ~/.bashrc: source ${quoteForShell(file)}`
    return {file, next}
  },
  read([wordBreaks = '', line = '']) {
    const {words, kept, quote, isTarget} = readBashLine(line, wordBreaks)
    if (isTarget) return 'files'

    const print = ({value}: Candidate) => {
      if (!value.startsWith(kept)) return undefined
      const rest = value.slice(kept.length)
      if (quote === "'") return rest.replaceAll("'", `'\\''`)
      if (quote === '') return rest.replace(SPECIAL, '\\$&')
      // In double quotes, bash replaces ! from its history, and this cannot be escaped.
      return rest.includes('!') ? undefined : rest.replace(/[$`"\\]/g, '\\$&')
    }

    return {words: words.slice(1), print}
  },
}

const zshScript = `#compdef nats nats.js
# Completion of nats for zsh. It belongs in a file _nats in a folder of $fpath,
# where \`nats completion zsh --install\` puts it.
_nats() {
  local -a found
  found=("\${(@f)$(\${(Q)~words[1]} __complete zsh "\${(@Q)words[2,CURRENT-1]}" "\${(Q)PREFIX}" 2>/dev/null)}")
  case $found[1] in
    files) compset -P '--*='; _files ;;
    folders) compset -P '--*='; _files -/ ;;
    names) shift found; _describe -V nats found -M 'm:{a-zA-Z}={A-Za-z}' ;;
  esac
}
if [[ $funcstack[1] == _nats ]]; then _nats "$@"; else compdef _nats nats nats.js; fi
`

/** In `_describe`, a colon ends the name. */
const escapeColons = (text: string) => text.replace(/[\\:]/g, '\\$&')

const zsh: ShellAdapter = {
  script: zshScript,
  locateScript({data}) {
    const folder = join(data, 'zsh', 'site-functions')
    const next = `Add to the top of ~/.zshrc: fpath=(${quoteForShell(folder)} $fpath); autoload -Uz compinit; compinit`
    return {file: join(folder, '_nats'), next}
  },
  read: (words) => ({
    words,
    print: ({value, about}) => (about ? `${escapeColons(value)}:${about}` : escapeColons(value)),
  }),
}

const fishScript = `# Completion of nats for fish. It belongs in ~/.config/fish/completions/nats.fish,
# where \`nats completion fish --install\` puts it.
function __nats_complete
    set -l words (commandline -opc)
    set -l program (string replace -r '^~/' ~/ -- $words[1])
    set -e words[1]
    # In a quote that is still open nothing can be unescaped.
    set -l word (commandline -ct | string unescape; or commandline -ct | string trim -l -c '"\\'')
    set -l found ($program __complete fish $words "$word" 2>/dev/null)
    switch "$found[1]"
        case files
            # What fish does for the arguments of a command that it knows nothing of.
            complete -C "'' "(commandline -ct)
        case folders
            __fish_complete_directories (commandline -ct)
        case names
            printf '%s\\n' $found[2..-1]
    end
end
complete -c nats -f -k -a '(__nats_complete)'
complete -c nats.js -f -k -a '(__nats_complete)'
`

const fish: ShellAdapter = {
  script: fishScript,
  locateScript: ({config}) => ({
    file: join(config, 'fish', 'completions', 'nats.fish'),
    next: 'Active in all fish sessions.',
  }),
  read: (words) => ({words, print: ({value, about}) => (about ? `${value}\t${about}` : value)}),
}

// Older versions of PowerShell omit empty arguments, so the last word is passed after a =.
const powershellScript = `# Completion of nats for PowerShell. It is run by a line in the file that $PROFILE names;
# \`nats completion powershell --install\` writes it to a file, and shows that line.
Register-ArgumentCompleter -Native -CommandName nats, nats.js -ScriptBlock {
  param($word, $line, $cursor)
  $before = @($line.CommandElements | Where-Object { $_.Extent.EndOffset -lt $cursor } | ForEach-Object {
    if ($_ -is [System.Management.Automation.Language.StringConstantExpressionAst]) { $_.Value } else { $_.Extent.Text }
  })
  $program = $before[0]
  $words = @($before | Select-Object -Skip 1)
  & $program __complete powershell @words "=$word" 2>$null | Select-Object -Skip 1 | ForEach-Object {
    $text, $name, $about = $_ -split "\`t"
    [System.Management.Automation.CompletionResult]::new($text, $name, 'ParameterValue', $about)
  }
}
`

export const powershell: ShellAdapter = {
  script: powershellScript,
  locateScript({data}) {
    const file = join(data, 'nats', 'completion.ps1')
    return {file, next: `Add to the file that $PROFILE names: . ${quoteForPowershell(file)}`}
  },
  read(args) {
    const last = args.at(-1) ?? ''
    return {
      // The last word may begin with an open quote.
      words: [...args.slice(0, -1), last.replace(/^=["']?/, '')],
      print: ({value, about}) => `${quoteForPowershell(value)}\t${value}\t${about || value}`,
    }
  },
}

/** Quotes unless the word is plain. Single quotes in it are doubled, also typographic ones. */
const quoteForPowershell = (word: string) =>
  /^[\w.:/=+-]+$/.test(word) ? word : `'${word.replace(/['\u2018-\u201b]/g, '$&$&')}'`

export const shells: {[name: string]: ShellAdapter} = {bash, zsh, fish, powershell}

/** @throws UsageError when $SHELL is not one of these */
export function currentShell(path = process.env.SHELL ?? ''): string {
  const name = basename(path, '.exe').replace('pwsh', 'powershell')
  if (Object.hasOwn(shells, name)) return name
  const why = path ? `$SHELL is ${quote(path)}` : '$SHELL is not set'
  throw new UsageError(
    `no shell given, and ${why}`,
    `name one of ${Object.keys(shells).join(', ')}`,
  )
}
