/**
 * What a command does to servers, or to the contexts, keys and plugins that it manages:
 *
 * - `reads` changes nothing.
 * - `writes` creates or changes something. If the server deletes data as a consequence, the command
 *   announces that.
 * - `deletes` can delete or consume data.
 */
export type Impact = 'reads' | 'writes' | 'deletes'

/** Flags that change the impact of a command. The first one that is given counts. */
export type ImpactOfFlags = {readonly [flag: string]: Impact}

type Declaration = {impact: Impact; impactOfFlags?: ImpactOfFlags}

/** The impact of a command with these flags. */
export function resolveImpact(
  {impact, impactOfFlags = {}}: Declaration,
  flags: {[name: string]: unknown},
): Impact {
  if (flags['dry-run']) return 'reads'
  const given = Object.entries(impactOfFlags).find(
    ([flag]) => flags[flag] !== undefined && flags[flag] !== false,
  )
  return given?.[1] ?? impact
}
