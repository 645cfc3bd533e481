import type {StreamConfig} from '#core/jetstream/api/streams.ts'

/** The prefix of the names of temporary streams. */
export const TEMPORARY = 'nats-apply-'
export const DESCRIPTION = 'temporary: `nats apply --recreate` checks a configuration with it'

export const isTemporaryStream = ({name, description}: StreamConfig): boolean =>
  name.startsWith(TEMPORARY) && description === DESCRIPTION
