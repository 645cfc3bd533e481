import type {Integer} from '#core/base/integers.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../../api/api.ts'
import {consumerInfo} from '../../api/consumers.ts'
import {ErrorCode} from '../../api/error-codes.ts'
import {findSequence} from '../../read/find-sequence.ts'
import {parseExactTime} from '../../read/position.ts'
import {toRefusal} from '../refusal.ts'
import {tryDryRunRequest} from './dry-run.ts'

type Reset = {stream: string; consumer: string; sequence?: Integer}

/**
 * Finds out whether servers would refuse a reset (`resetStartingSeq`): a consumer cannot go back
 * before its start, which is only known for three deliver policies.
 *
 * @throws ApiError
 */
export async function checkReset(
  api: JetStreamApi,
  {stream, consumer, sequence}: Reset,
  reporter: Reporter,
): Promise<void> {
  const info =
    sequence &&
    (await tryDryRunRequest('the deliver policy', consumerInfo(api, stream, consumer), reporter))
  if (!info) return

  const {
    deliver_policy: policy = 'all',
    opt_start_seq: first = 0,
    opt_start_time: time,
  } = info.config
  if (!['all', 'by_start_sequence', 'by_start_time'].includes(policy)) {
    const hint = `a consumer with the deliver policy "${policy}" cannot be reset to a sequence or time; add one with \`nats consumer add --deliver\``
    throw toRefusal(ErrorCode.ConsumerInvalidReset, 'invalid reset: not allowed', hint)
  }

  const start = time
    ? await findSequence(api, stream, {time: parseExactTime(time) ?? 0}, reporter)
    : first
  if (sequence < start) {
    const description = `invalid reset: below start ${time ? 'time' : 'seq'}`
    throw toRefusal(
      ErrorCode.ConsumerInvalidReset,
      description,
      `the consumer starts at sequence ${start}`,
    )
  }
}
