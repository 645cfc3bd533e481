// Compares, changes and prints the `sources` of a stream's configuration.

import type {Integer} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {shortList} from '#core/output/human.ts'
import {formatOrigin} from '../api/domains.ts'
import type {StreamConfig, StreamSource} from '../api/streams.ts'
import {listTransforms} from '../loss/routes.ts'

export const formatOrigins = (sources: StreamSource[]): string =>
  shortList([...new Set(sources.map(formatOrigin))]).join(', ')

/** With other filters, a source is a new one for the server. */
export const toSourceKey = (source: StreamSource) =>
  [formatOrigin(source), ...listTransforms(source).map(({src, dest}) => [src, dest])].join()

/** The sources that `others` do not have. */
export function subtractSources(sources?: StreamSource[] | null, others?: StreamSource[] | null) {
  const known = others?.map(toSourceKey) ?? []
  return (sources ?? []).filter((source) => !known.includes(toSourceKey(source)))
}

/** Gives some sources of a configuration a start sequence, or removes theirs. */
export function setStart(config: StreamConfig, sources: StreamSource[], start?: Integer) {
  const keys = sources.map(toSourceKey)
  const change = (source: StreamSource) =>
    keys.includes(toSourceKey(source)) ? {...source, opt_start_seq: start} : source
  return {...config, sources: config.sources?.map(change)} as StreamConfig
}

/** The words that give a source on the command line. */
export function toSourceFlag(source: StreamSource): string[] {
  const json = toJson(source)
  return ['--source', json === toJson({name: source.name}) ? source.name : json]
}
