// A copy names the revision of its original, so that a second run knows where to continue.
import {nuid} from '@nats-io/nats-core'
import {type Integer, toInteger} from '#core/base/integers.ts'
import type {HeaderList} from '#core/message/headers.ts'
import type {Entry} from '../entry.ts'

const ID = 'Nats-Msg-Id'

/** Each mark is new: a replicated stream also remembers the ID of a message that it has refused. */
export const createMark = ({bucket, revision}: Entry): HeaderList[number] => [
  ID,
  `${bucket}.copy.${revision}.${nuid.next().slice(-8)}`,
]

/** The revision of the original; undefined for an entry without a mark. */
export function readMark({bucket, headers}: Entry): Integer | undefined {
  const id = headers?.find(([name]) => name === ID)?.[1] ?? ''
  const [, name, revision] = /^(.*)\.copy\.(\d+)\.\w+$/.exec(id) ?? []
  return name === bucket ? toInteger(BigInt(revision!)) : undefined
}
