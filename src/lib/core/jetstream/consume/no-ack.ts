import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../api/api.ts'
import type {ConsumerInfo} from '../api/consumers.ts'
import {describeRefusal} from '../api/permissions.ts'
import {streamInfo} from '../api/streams.ts'

/** For --no-ack: with the ack policy `none`, a delivery counts as an acknowledgement. */
export async function warnIfDeliveryDeletes(
  api: JetStreamApi,
  {stream_name: stream, name, config}: ConsumerInfo,
  reporter: Reporter,
): Promise<void> {
  if (config.ack_policy !== 'none') return
  const info = await api.safetyCheck((api) => streamInfo(api, stream))
  if (!info) {
    const reason = describeRefusal(api, 'read the stream')
    reporter.inform(
      `Consumer ${stream} > ${name}: not checked whether delivery deletes messages: ${reason}`,
    )
  }
  if (!info || info.config.retention === 'limits') return

  reporter.warn(
    `Consumer ${stream} > ${name}: its ack policy is none, so the stream deletes delivered messages despite --no-ack; \`nats stream cat\` reads without consuming`,
  )
}
