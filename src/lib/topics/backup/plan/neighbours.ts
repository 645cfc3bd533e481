import {joinWithAnd} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'
import {jetstreamHas} from '#core/jetstream/api/requirements.ts'
import {type ListedStream, type StreamConfig, streamSettings} from '#core/jetstream/api/streams.ts'
import {toCopiedConfig} from '#core/jetstream/config/set-marks.ts'
import {listOrigins} from '#core/jetstream/loss/origins.ts'
import type {BackupDescription} from '../folder.ts'
import {copiesFrom} from '../order.ts'
import {describeSkipping} from './mirrors.ts'

// What a restored stream does to other streams and to subscribers.

/** Removes the settings with which a copy would change something that is live. */
export async function isolateCopy(api: JetStreamApi, config: StreamConfig, savedName: string) {
  const {republish, ...copy} = toCopiedConfig(config)
  const notes: string[] = []
  if (republish) {
    notes.push('republish is left out of the copy, because it would publish to live subscribers')
  }

  const consumed: string[] = []
  for (const {name, external, consumer} of listOrigins(config)) {
    const origin = external?.api
      ? undefined
      : await api.ifPermitted((api) => ifFound(streamSettings(api, name)))
    if (consumer || (origin && origin.config.retention !== 'limits')) consumed.push(name)
  }
  if (consumed.length > 0) {
    copy.mirror = undefined
    copy.sources = config.sources?.filter(({name}) => !consumed.includes(name))
    notes.push(`the copy does not follow ${joinWithAnd(consumed)}, because it would consume there`)
  }

  if (/^(KV|OBJ)_/.test(config.name)) {
    notes.push(
      `it does not work as a bucket, because its messages keep the subjects of ${savedName}`,
    )
  }
  return {config: copy as StreamConfig, notes}
}

/**
 * Streams that copy from this one continue at their own position, which may be after its end. Since
 * 2.15, a source starts again instead, if the stream gets a new identity.
 *
 * @returns the warnings, and whether a stream will have its messages twice
 */
export async function describeFollowers(
  api: JetStreamApi,
  backup: BackupDescription,
  streams: ListedStream[],
  isNewFormat: boolean,
) {
  const {config, state} = backup
  const followers = streams.filter(isOnline).filter((other) => copiesFrom(other.config, config))
  const isClustered = followers.some(({cluster}) => cluster?.name)
  const startsAgain =
    isNewFormat || (isClustered && (await jetstreamHas(api, 'detectsRecreatedSource')))
  let causesDuplicates = false
  const warnings = followers.flatMap((other) => {
    const {name, mirror} = other.config
    const {last_seq: position} = other.state
    if (!mirror && position === 0) return []
    if (!mirror && startsAgain) {
      if (state.messages === 0) return []
      causesDuplicates = true
      return `${name} has it as a source, so this restore makes ${name} copy its messages a second time. A stream that is restored after its source does not do that`
    }
    if (!mirror) {
      return `${name} has it as a source, and skips new messages if it has copied beyond sequence ${state.last_seq}`
    }
    if (position <= state.last_seq) return []
    return `its mirror ${name} is at sequence ${position}, and the backup at ${state.last_seq}: ${describeSkipping(other, backup, state.last_seq)}`
  })
  return {warnings, causesDuplicates}
}
