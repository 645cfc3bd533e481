// @ts-check
// slim.mjs leaves parts of oclif out of the bundle, but its types still offer them.
import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'

/** @typedef {[pattern: RegExp, alternative: string]} Rule */

/** @type {Rule[]} */
const IN_FLAGS = [
  [/^import (?!type )[^']*'@oclif\/core'/m, 'lib/core/flags/flags.ts, this.log and CliError'],
  [/\b(Flags|Args)\.(file|directory)\b/, 'a string, and read it with lib/core/os/files.ts'],
  [/\b(Flags|Args)\.url\b/, 'Flags.custom or Args.custom, and throw a UsageError in its parse'],
  [/\bFlags\.(help|version)\b/, 'the global flags --help and --version'],
  [/\ballowStdin\b/, 'lib/core/message/stdin.ts'],
  [/\bdeprecate(d|Aliases):/, 'this.warn in run'],
]

/** @type {Rule[]} */
const IN_COMMANDS = [
  [/\bthis\.logToStderr\b/, 'this.notice or this.warn'],
  [/\bthis\.logJson\b/, 'the return value of run, or this.emit'],
  [/\bthis\.jsonEnabled\b|\benableJsonFlag\b/, 'this.jsonOutput; every command has --json'],
  [/\bthis\.exit\b/, 'throw new Exit(code)'],
  [
    /\bthis\.config\.(?!(bin|name|version)\b)\w+|\{(?!version\})[^{}]*\} = this\.config\b/,
    'lib/core/os/platform.ts, which has configFolder() and ownCache()',
  ],
  [/\boverride (async )?(init|catch|finally)\b/, 'run'],
  [/\bstatic (override )?(state|deprecateAliases|deprecationOptions)\b/, 'this.warn in run'],
]

/**
 * @param {string} folder the sources
 * @throws if they use a part of oclif that would fail or do nothing in the program
 */
export function checkOclifUse(folder) {
  const problems = readdirSync(folder, {recursive: true, encoding: 'utf8'})
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => findProblems(file, readFileSync(join(folder, file), 'utf8')))
  if (problems.length > 0) {
    throw new Error(`these parts of oclif are not bundled:\n${problems.join('\n')}`)
  }
}

/**
 * @param {string} file
 * @param {string} text
 */
function findProblems(file, text) {
  const code = text.replace(/^\s*(\/\/|\/?\*).*/gm, '')
  const isCommand = file.startsWith('commands') || /\bextends \w*Command\b/.test(code)
  const rules = isCommand ? [...IN_FLAGS, ...IN_COMMANDS] : IN_FLAGS
  return rules.flatMap(([pattern, alternative]) => {
    const found = pattern.exec(code)?.[0]
    return found ? [`src/${file}: instead of ${found}, use ${alternative}`] : []
  })
}
