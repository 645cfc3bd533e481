import {CliError} from '../../../core/base/errors.ts'
import {addLosses, atMost, exactly, type Loss, NO_LOSS} from '../../../core/jetstream/loss/loss.ts'
import {counted, span} from '../../../core/output/human.ts'
import type {BackupDescription} from '../folder.ts'
import type {DropReason, RestoredContents} from './contents.ts'
import {estimateExpired} from './expiry.ts'

export type RestoreLoss = {loss: Loss; descriptions: string[]}

const KEEP_OLD = 'to keep them, restore the stream with a higher max_age in --config'
const KEEP_ALL = 'to keep them, restore the stream with the retention "limits" in --config'

const describeAge = ({config}: BackupDescription, messages: string) =>
  `its maximum age of ${span(config.max_age ?? 0)} deletes ${messages} of the backup at once; ${KEEP_OLD}`

/** The messages that a server reports as restored, and deletes a moment later. */
export function describeDropped(
  backup: BackupDescription,
  {dropped}: RestoredContents,
): RestoreLoss {
  const texts: Record<DropReason, (messages: string) => string> = {
    max_age: (messages) => describeAge(backup, messages),
    ttl: (messages) =>
      `the header Nats-TTL deletes ${messages} of the backup at once; to keep them, restore the stream without allow_msg_ttl in --config`,
    failed: (messages) =>
      `deletes ${messages} that consumers gave up on, because the backup does not say that they failed`,
    no_interest: (messages) => `deletes ${messages} that no consumer waits for; ${KEEP_ALL}`,
  }

  const reasons = (Object.keys(texts) as DropReason[]).filter((reason) => dropped[reason] > 0)
  return {
    loss: addLosses(reasons.map((reason) => exactly(dropped[reason]))),
    descriptions: reasons.map((reason) => texts[reason](counted(dropped[reason], 'message'))),
  }
}

/** For the older format, whose messages are not known. */
export function estimateDropped(backup: BackupDescription): RestoreLoss {
  const {messages} = backup.state
  const expired = estimateExpired(backup.config, backup.state)
  if (expired === 'none') return {loss: NO_LOSS, descriptions: []}
  if (expired === 'all') {
    return {
      loss: exactly(messages),
      descriptions: [describeAge(backup, counted(messages, 'message'))],
    }
  }
  return {
    loss: atMost(messages, 'older messages'),
    descriptions: [describeAge(backup, 'the oldest messages')],
  }
}

/** Failed messages are often the reason for a restore, so a warning is not enough. */
export function refuseLosingFailed({config}: BackupDescription, count: number): CliError {
  const keep =
    config.retention === 'workqueue'
      ? 'to keep them, restore with --no-consumers and add the consumers again, which then get them'
      : KEEP_ALL
  return new CliError(
    `Stream ${config.name} would lose ${counted(count, 'failed message')}; nothing was restored`,
    {hint: `${keep}; --force accepts the loss`},
  )
}
