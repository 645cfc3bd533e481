import type {StreamSource} from '../api/streams.ts'

/** A command that was killed can leave the start 1 behind (source-starts.ts). */
export const withoutLeftoverStart = (source: StreamSource): StreamSource =>
  source.opt_start_seq === 1 ? {...source, opt_start_seq: undefined} : source
