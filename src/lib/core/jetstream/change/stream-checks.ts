// This file lists the rules that warn of, or refuse, a stream that is created or updated.
// test/commands/shared/stream-rules.test.ts tries each of them with each command.
import type {JetStreamApi} from '../api/api.ts'
import type {StreamConfig, StreamInfo} from '../api/streams.ts'
import {checkInterestMove} from '../loss/interest-move.ts'
import {checkAddedSources} from './added-sources.ts'
import {checkTtlOfMirror, refuseShorterMirrors} from './mirror-ttl.ts'
import {
  findHarmedConsumers,
  findLaggingRemovedSources,
  findOriginWarnings,
  findStreamWarnings,
  type PlannedOrigin,
} from './warnings.ts'

type CheckedStream = {
  api: JetStreamApi
  title: string
  config: StreamConfig
  /** Whether the command has the flags of a bucket. */
  isBucket: boolean
  /** The stream that has this name now, if any. */
  present?: StreamInfo
  /** Only for `apply`: it is deleted and created again, and keeps only its consumers. */
  isRecreated?: boolean
  /** Only for `apply`: what its files make of another stream. */
  findPlanned?(stream: string): PlannedOrigin | undefined
  /** Only for `apply`: the streams that it creates before this change. */
  createdFirst?: string[]
  /** Only for `apply`: the consumers that get other filters. */
  refiltered?: string[]
}

/**
 * @returns the warnings
 * @throws CliError if a rule refuses the change
 */
export async function checkStream(stream: CheckedStream): Promise<string[]> {
  const {api, title, config, present, findPlanned, refiltered} = stream
  const existing = stream.isRecreated ? undefined : present
  const before = existing?.config
  const ofMove = existing ? checkInterestMove(title, existing, {kind: 'edit', after: config}) : []
  const ttlChange = {...stream, findPlanned: (name: string) => findPlanned?.(name)?.config}
  const warnings = await Promise.all([
    findStreamWarnings(title, config, before),
    existing ? findLaggingRemovedSources(title, existing, config) : [],
    present ? findHarmedConsumers(api, title, present, config, refiltered) : [],
    findOriginWarnings(api, title, config, before, findPlanned),
    checkAddedSources({...stream, existing}),
    checkTtlOfMirror({...ttlChange, before}),
    // The mirrors of a bucket stay when it is created again.
    present ? refuseShorterMirrors({...ttlChange, before: present.config}) : [],
  ])
  return [...warnings.flat(), ...ofMove]
}
