// Once a cluster knows that all servers of a stream or consumer are down, it lists that as `missing`,
// and also with its configuration and a state of zeros. The types of listings hide those zeros.

import type {Condition} from '#core/expression/condition.ts'
import {NOW} from '#core/expression/now.ts'
import {serverClock} from '#core/output/human.ts'

/** A symbol, so that JSON output has the entry as the server sent it. */
const OFFLINE = Symbol('offline')
const KNOWN_FIELDS = ['stream_name', 'name', 'config', 'created', 'cluster', 'ts'] as const

type Mark = {[OFFLINE]: true}
export type Offline<Info> = Pick<Info, keyof Info & (typeof KNOWN_FIELDS)[number]> & Mark

export const markOffline = <Info extends object>(info: Info): Offline<Info> => ({
  ...info,
  [OFFLINE]: true,
})

/** Whether the state of a listed stream or consumer is known. */
export const isOnline = <Item extends object>(item: Item): item is Exclude<Item, Mark> =>
  !(OFFLINE in item)

/** A table cell with a value of the state. */
export const showState = <Item extends object>(
  item: Item,
  show: (info: Exclude<Item, Mark>) => string,
): string => (isOnline(item) ? show(item) : 'offline')

class UnknownState extends Error {}

/** Evaluates --expression for an offline stream or consumer; undefined if it reads the state. */
export function evaluateOffline(
  condition: Condition,
  item: {config: object; ts?: string},
): boolean | undefined {
  const info = new Proxy(item, {
    // Expressions call `Object.hasOwn` before they read a field.
    getOwnPropertyDescriptor(target, field) {
      if (!KNOWN_FIELDS.some((known) => known === field)) throw new UnknownState()
      return Reflect.getOwnPropertyDescriptor(target, field)
    },
  })
  const scope = {config: item.config, state: info, info, [NOW]: serverClock(item)}
  try {
    return condition.holds(scope)
  } catch (error) {
    if (!(error instanceof UnknownState)) throw error
    return undefined
  }
}
