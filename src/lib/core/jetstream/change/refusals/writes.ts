import {findUnusedBytes, lacksTier} from '../../api/account-limits.ts'
import type {JetStreamApi} from '../../api/api.ts'
import {ErrorCode} from '../../api/error-codes.ts'
import {accountInfo} from '../../api/requirements.ts'
import type {StreamConfig, StreamInfo} from '../../api/streams.ts'
import {toRefusal} from '../refusal.ts'
import {tryDryRunRequest} from './dry-run.ts'

/**
 * For a dry run that would publish to a stream.
 *
 * @param options.isRollup whether a message replaces the earlier ones of its subject
 * @throws ApiError if the stream would refuse it
 */
export function checkWritable(config: StreamConfig, {isRollup = false} = {}): void {
  if (config.sealed) throw toRefusal(ErrorCode.StreamSealed, 'invalid operation on sealed stream')
  if (isRollup && !config.allow_rollup_hdrs) {
    throw toRefusal(ErrorCode.StreamRollupFailed, 'rollup not permitted')
  }
}

/** The bytes that a stream can still store before it or its account refuses messages. */
export async function findFreeBytes(
  api: JetStreamApi,
  {config, state}: StreamInfo,
): Promise<number> {
  const maxBytes = Number(config.max_bytes ?? 0)
  // The account has reserved these bytes.
  if (maxBytes > 0) return config.discard === 'new' ? maxBytes - Number(state.bytes) : Infinity

  const account = await tryDryRunRequest(
    'the limits of the account',
    accountInfo(api.asOptional),
    api.reporter,
  )
  if (!account || lacksTier(account, config)) return Infinity
  return findUnusedBytes(account, config) / (config.num_replicas || 1)
}
