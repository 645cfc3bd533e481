import {type BenchKindName, kinds} from '../kinds/index.ts'
import {type BenchOptions, jobFlags} from '../plan/flags.ts'

/**
 * A flag and its value; `input` is the flag itself if it takes no value. Without `flag`, `input` is
 * the subject.
 */
export type GivenFlag = {flag?: string; input: string}

/**
 * The flags that agents receive. Agents read no files, so the body of --payload is sent separately.
 * They run the steps of a search as ordinary benchmarks.
 */
function flagsForAgents(kind: BenchKindName) {
  const {payload: _, assert: _assert, 'find-rate': _search, ...flags} = jobFlags(kinds[kind].flags)
  return flags
}

/**
 * Writes the flags and the subject of a benchmark for an agent:
 * `['--msgs=10k', '--', 'bench.orders']`.
 */
export function toAgentWords(kind: BenchKindName, given: GivenFlag[]): string[] {
  const flags = flagsForAgents(kind)
  const words = given.flatMap(({flag, input}) => {
    const definition = flag === undefined ? undefined : flags[flag]
    if (!definition) return []
    return definition.type === 'boolean' ? input : `--${flag}=${input}`
  })
  return [...words, '--', ...given.flatMap(({flag, input}) => (flag === undefined ? input : []))]
}

/**
 * Parses the words that `toAgentWords` returned, like a command line.
 *
 * @throws UsageError
 */
export async function readWords(kind: BenchKindName, words: string[]): Promise<BenchOptions> {
  const {parseWords} = await import('#core/flags/parse-words.ts')
  const command = {id: `bench ${kind}`, flags: flagsForAgents(kind), args: kinds[kind].args}
  const {args, flags} = await parseWords(words, command)
  return {...args, ...flags}
}
