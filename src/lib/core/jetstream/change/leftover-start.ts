import type {Json} from '#core/base/json.ts'
import type {StreamSource} from '../api/streams.ts'

/** The start 1 stays until a command sees that the source copies (source-starts.ts). */
export const withoutLeftoverStart = (source: StreamSource): StreamSource =>
  source.opt_start_seq === 1 ? {...source, opt_start_seq: undefined} : source

/** For comparisons and copies. The configuration of a consumer is returned as it is. */
export function withoutLeftoverStarts<Config extends Json>(config: Config): Config {
  const {sources} = config
  return Array.isArray(sources) ? {...config, sources: sources.map(withoutLeftoverStart)} : config
}
