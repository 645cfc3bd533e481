import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../api/api.ts'
import type {ConsumerInfo} from '../api/consumers.ts'
import {describeRefusal} from '../api/permissions.ts'
import {streamSettings} from '../api/streams.ts'

/**
 * For --no-ack: with the ack policy `none`, a delivery counts as an acknowledgement.
 *
 * @throws UsageError if the stream would delete the messages; NATS_COMPAT=go only warns
 */
export async function refuseIfDeliveryDeletes(
  api: JetStreamApi,
  {stream_name: stream, name, config}: ConsumerInfo,
  reporter: Reporter,
  {onlyCounts = false} = {},
): Promise<void> {
  if (config.ack_policy !== 'none') return
  const title = `Consumer ${stream} > ${name}`
  const settings = await api.safetyCheck((api) => streamSettings(api, stream))
  if (!settings) {
    const reason = describeRefusal(api, 'read the stream')
    reporter.inform(`${title}: not checked whether delivery deletes messages: ${reason}`)
  }
  if (!settings || settings.config.retention === 'limits') return

  const despite = onlyCounts ? 'that are only counted' : 'despite --no-ack'
  const problem = `${title}: its ack policy is none, so the stream deletes delivered messages ${despite}`
  const advice = onlyCounts
    ? 'omit --durable'
    : `\`${shellLine`nats stream cat ${stream}`}\` reads without consuming; to consume, omit --no-ack`
  if (!followsGoClient()) throw new UsageError(problem, advice)
  reporter.warn(`${problem}; ${advice}`)
}
