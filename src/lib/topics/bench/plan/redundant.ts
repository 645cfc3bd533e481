import type {Redundancy} from '#core/flags/redundant.ts'
import type {BenchOptions} from './flags.ts'
import {OWN_CONSUMER} from './plan.ts'

/** The flags that have no effect beside another one. The Go client ignores them. */
export function findRedundancies({size, payload, filter, consumer}: BenchOptions): Redundancy[] {
  const found: Redundancy[] = []
  if (size !== undefined && payload !== undefined) {
    found.push({
      flag: 'size',
      when: 'with --payload',
      refusal: '--size and --payload cannot be combined',
      why: 'the file is the whole body',
    })
  }
  if (filter !== undefined && consumer !== undefined && consumer !== OWN_CONSUMER) {
    found.push({
      flag: 'filter',
      when: 'with --consumer',
      refusal: '--filter and --consumer cannot be combined',
      why: 'an existing consumer has its own filter',
    })
  }
  return found
}
