import {CliError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {joinWithAnd} from '#core/base/text.ts'
import {
  addLosses,
  type Loss,
  lossOfAtMost,
  lossOfExactly,
  mergeLosses,
  NO_LOSS,
} from '#core/jetstream/api/destructive/loss.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {counted, nanoDuration} from '#core/output/human.ts'
import type {BackupDescription} from '../folder.ts'
import type {DropReason, RestoredContents} from './contents.ts'
import {estimateExpired} from './expiry.ts'
import type {LimitLoss} from './limits.ts'

/** Each description is a phrase about the stream, such as `deletes 3 messages that …`. */
export type RestoreLoss = {loss: Loss; descriptions: string[]}

const KEEP_OLD = 'to keep them, restore the stream with a higher max_age in --config'
const KEEP_ALL = 'to keep them, restore the stream with the retention "limits" in --config'

const describeAge = ({config}: BackupDescription, messages: string) =>
  `its maximum age of ${nanoDuration(config.max_age ?? 0)} deletes ${messages} of the backup at once; ${KEEP_OLD}`

/** The messages that a server reports as restored, and deletes a moment later. */
export function describeDropped(
  backup: BackupDescription,
  {dropped}: RestoredContents,
): RestoreLoss {
  const texts: Record<DropReason, (messages: string) => string> = {
    max_age: (messages) => describeAge(backup, messages),
    ttl: (messages) =>
      `the header Nats-TTL deletes ${messages} of the backup at once; servers never restore them, but \`nats stream cat ./FOLDER\` reads them`,
    failed: (messages) =>
      `deletes ${messages} that consumers gave up on, because the backup does not say that they failed`,
    no_interest: (messages) => `deletes ${messages} that no consumer waits for; ${KEEP_ALL}`,
  }

  const reasons = (Object.keys(texts) as DropReason[]).filter((reason) => dropped[reason] > 0)
  return {
    loss: addLosses(reasons.map((reason) => lossOfExactly(dropped[reason]))),
    descriptions: reasons.map((reason) => texts[reason](counted(dropped[reason], 'message'))),
  }
}

/**
 * For the older format, whose messages are not known. `backup` has the configuration to restore
 * with, and `saved` is the one that the stream had.
 */
export function estimateDropped(backup: BackupDescription, saved: StreamConfig): RestoreLoss {
  const {messages, consumer_count: consumers} = backup.state
  const {retention} = backup.config
  if (messages > 0 && retention === 'interest' && saved.retention !== retention) {
    const count = `${consumers > 0 ? 'at most ' : ''}${counted(messages, 'message')}`
    return {
      loss:
        consumers > 0
          ? lossOfAtMost(messages, 'messages without interest')
          : lossOfExactly(messages),
      descriptions: [`deletes ${count} that no consumer waits for; ${KEEP_ALL}`],
    }
  }

  const expired = estimateExpired(backup.config, backup.state)
  if (expired === 'none') return {loss: NO_LOSS, descriptions: []}
  if (expired === 'all') {
    return {
      loss: lossOfExactly(messages),
      descriptions: [describeAge(backup, counted(messages, 'message'))],
    }
  }
  return {
    loss: lossOfAtMost(messages, 'older messages'),
    descriptions: [describeAge(backup, `the oldest of ${counted(messages, 'message')}`)],
  }
}

/** Adds what the limits of the stream delete. These can be the same messages. */
export function addLimitLoss(
  dropped: RestoreLoss,
  {loss, limits}: LimitLoss,
  messagesInBackup: Integer,
): RestoreLoss {
  if (loss.messages === 0) return dropped

  const count = `${loss.estimated ? 'at most ' : ''}${counted(loss.messages, 'message')}`
  const description = `deletes ${count} of the backup because of ${joinWithAnd(limits)}; to keep them, restore the stream with higher limits in --config`
  return {
    loss: mergeLosses([dropped.loss, loss], messagesInBackup),
    descriptions: [...dropped.descriptions, description],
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
    {hint: `${keep}; use --force to restore anyway`},
  )
}
