import {posix, resolve} from 'node:path'
import {UsageError} from '#core/base/errors.ts'
import {quote, quoteForShell} from '#core/base/text.ts'
import {fileKey, withSlashes} from '#core/os/platform.ts'

/** Tests a relative path with slashes. That of a folder ends with one. */
export type IsExcluded = (name: string) => boolean

const WILDCARDS: {[wildcard: string]: string} = {
  '**/': '(?:.*/)?',
  '**': '.*',
  '*': '[^/]*',
  '?': '[^/]',
}
/** A wildcard, a set such as `[a-z]`, or any other character. */
const TOKEN = /\*\*\/?|\[[^\]/]+\]|./gsu
/** Negation, lists, escapes, named sets, `..`, and the folder itself. */
const UNSUPPORTED = /^!|,|\\|\[:|(^|\/)\.\.(\/|$)|^[./]+$/

/**
 * Compiles the patterns of --exclude, which are written as in .gitignore.
 *
 * @param dir the folder as it was typed
 * @throws UsageError for a pattern that would not protect from --delete what it seems to name
 */
export function compileExcludes(patterns: string[], dir: string): IsExcluded {
  const expressions = patterns.map((given) => {
    const pattern = withSlashes(given)
    if (UNSUPPORTED.test(pattern)) throw invalidPattern(pattern)
    refuseFolderPrefix(pattern, dir)
    return compilePattern(pattern)
  })
  // Names are compared as the file system does, which may ignore case.
  return (name) => expressions.some((expression) => expression.test(fileKey(name)))
}

function compilePattern(pattern: string): RegExp {
  // `/a` and `a/b` match from the synchronized folder on. `a` and `a/` match at any depth.
  const isAnchored = /\/[^/]/.test(pattern)
  const start = isAnchored ? '^' : '(?:^|/)'
  // A match ends with a whole name, and also covers all that is below it. With a slash at its end,
  // a pattern matches only folders.
  const end = pattern.endsWith('/') ? '' : '(?:/|$)'
  const glob = fileKey(posix.normalize(pattern))
    .replace(/^\//, '')
    // `tmp/*` becomes `tmp/?*`. Otherwise it would match `tmp/`, and exclude the folder itself.
    .replace(/(^|\/)\*+(\/?)$/, '$1?*$2')
  try {
    return new RegExp(`${start}${glob.replace(TOKEN, translateToken)}${end}`, 'su')
  } catch {
    throw invalidPattern(pattern)
  }
}

/** Translates a TOKEN of a pattern to a part of a regular expression. */
function translateToken(token: string): string {
  const literal = token.replace(/[$()*+.?[\]^{|}]/g, '\\$&')
  const isSet = /^\[.+\]$/s.test(token)
  if (!isSet) return WILDCARDS[token] ?? literal
  // A set never matches a slash, and `[!a]` is written `[^a]`. Its brackets can also be part of a
  // name, such as `[id].js`, so it matches its own text too.
  return `(?:(?!/)${token.replace(/^\[!/, '[^')}|${literal})`
}

const invalidPattern = (pattern: string): UsageError =>
  new UsageError(
    `--exclude: ${quote(pattern)} is not a supported pattern`,
    'give a name or a path inside the folder, with *, **, ? or [a-z]; repeat --exclude for several',
  )

/**
 * Refuses a pattern that begins with the path of the folder: the completion of a shell writes
 * `site/tmp` for `tmp` in the folder `site`. `site/` alone is accepted, as the name of a subfolder.
 */
function refuseFolderPrefix(pattern: string, dir: string): void {
  const path = posix.normalize(pattern)
  const prefix = [dir, resolve(dir)]
    .map((folder) => posix.normalize(`${withSlashes(folder)}/`))
    .find((folder) => folder !== '/' && folder !== path && path.startsWith(folder))
  if (prefix === undefined) return

  // For `site/tmp`, the hint offers `/tmp`, and `/site/tmp` in case there is a subfolder `site`.
  const inside = quoteForShell(`/${path.slice(prefix.length)}`)
  const nested = quoteForShell(path.startsWith('/') ? `.${path}` : `/${path}`)
  throw new UsageError(
    `--exclude: ${quote(pattern)} must be relative to the folder that is synchronized`,
    `write ${inside}, or ${nested} for a subfolder of the same name`,
  )
}
