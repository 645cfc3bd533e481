import {CliError} from '#core/base/errors.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, Flags, withGroups} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {checkDeletable} from '#core/jetstream/loss/remove.ts'
import {counted} from '#core/output/human.ts'
import {type Letter, messageKey} from '#topics/dead-letters/letters.ts'
import {type LetterWithMessage, mayBeStored} from '#topics/dead-letters/messages.ts'
import type {LetterOrigin} from '#topics/dead-letters/origin.ts'
import {stoppedAfter} from '#topics/dead-letters/problems.ts'
import {
  GRACE_MS,
  type RemovalTarget,
  removeMessages,
  rereadAfterConfirmation,
  toLetterTarget,
} from '#topics/dead-letters/remove.ts'
import {
  checkHasSelection,
  createLetterSelector,
  idArg,
  letterChangeFlags,
  selectionFlags,
  selectionGroups,
} from '#topics/dead-letters/select.ts'

/** A dead letter to delete. */
type Item = {
  letter: Letter
  /** The stream of its message. It is set only if the message is to be deleted, too. */
  origin?: LetterOrigin
  /** Where the message is now, if a replay has moved it out of that stream. */
  held?: RemovalTarget
}
type Dropped = {
  planned: number
  deleted: number
  messages_deleted: number
  /** With --dry-run and --messages: the messages that would be deleted. */
  messages_planned?: number
  dry_run?: true
}

export default class DeadLettersDrop extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Delete dead letters without publishing their messages'
  static override description =
    'The messages stay in their streams, unless --messages is given. A work queue can keep them, although no consumer receives them.'
  static override aliases = ['dead-letters:rm']
  static override examples = examples(
    '12 13 --force',
    `--expression 'not stored' --force`,
    '--stream ORDERS --messages --dry-run',
  )
  static override exitCodes = {10: '--dry-run found something to delete'}
  static override args = {id: idArg}
  static override commonFlags = ['stream', 'consumer', 'all', 'messages', 'dry-run']
  static override flags = withGroups(selectionGroups, {
    ...selectionFlags,
    ...letterChangeFlags,
    messages: Flags.boolean({
      summary: 'Also delete the messages from their streams, for all consumers',
    }),
  })

  async run(): Promise<Dropped> {
    const {args, flags} = await this.parse(DeadLettersDrop)
    const selection = {...flags, ...args}
    checkHasSelection(selection)
    const decoder = await this.codecs.decoder(flags)
    const findLetters = createLetterSelector(selection, decoder, this.reporter, {isStrict: true})
    const api = await this.jetstream()
    const {stores, read} = await findLetters(api)

    const items: Item[] = []
    const keptInWorkQueues = new Set<string>()
    for await (const found of read()) {
      const {letter, origin, held} = found
      if (flags.messages) checkMessageReachable(found)
      else if (origin?.config.retention === 'workqueue') keptInWorkQueues.add(messageKey(letter))
      items.push({letter, origin: flags.messages ? origin : undefined, held})
    }

    const origins = new Set(items.flatMap(({origin}) => origin ?? []))
    checkDeletable([...stores, ...origins].map(({config}) => config))

    const result = {planned: items.length, deleted: 0, messages_deleted: 0}
    if (items.length === 0) {
      this.log('No dead letters')
      decoder?.finish(result)
      return result
    }

    if (keptInWorkQueues.size > 0) {
      this.notice(
        `Work queues keep ${counted(keptInWorkQueues.size, 'message')} that no consumer receives: add --messages to delete these, too`,
      )
    }

    if (flags['dry-run']) {
      const messages = flags.messages ? toMessageTargets(items).length : undefined
      return this.changes.preview(`delete ${describe(items)}`, {
        ...result,
        messages_planned: messages,
      })
    }

    const streams = [...toMessageTargets(items), ...toLetterTargets(api, items)].map(
      ({stream}) => stream,
    )
    const change = {
      effect: `delete ${describe(items)}`,
      question: `Delete ${describe(items)}?`,
      streams,
    }

    const announcement = await this.changes.confirmLoss(change, flags)
    const letterExists = await rereadAfterConfirmation(api, origins, stores)
    const remaining = items.filter(({letter}) => letterExists(letter))

    this.interruption.grace = GRACE_MS
    const {interrupt} = this

    // Messages are deleted first: after a failure, the remaining dead letters show what is left to
    // do. So an error of the first step skips the second, and becomes its error.
    const messages = await removeMessages(toMessageTargets(remaining), announcement, interrupt)
    const letters = await removeMessages(
      toLetterTargets(api, remaining),
      announcement,
      interrupt,
      messages.error,
    )
    Object.assign(result, {deleted: letters.done, messages_deleted: messages.done})

    const steps = [
      {...messages, noun: 'message'},
      {...letters, noun: 'dead letter'},
    ]
    if (letters.error) throw stoppedAfter(steps, letters.error, result)

    this.changes.logDeletionToStderr(`Deleted ${describe(remaining)}`)
    decoder?.finish(result)
    return result
  }
}

/** @throws CliError for a message that may still be stored, but cannot be deleted now */
function checkMessageReachable({letter: {stream, sequence}, problem}: LetterWithMessage): void {
  if (problem === undefined || !mayBeStored(problem)) return
  throw new CliError(`message ${sequence} of ${stream} cannot be deleted: ${problem}`, {
    hint: 'nothing was changed; without --messages, only dead letters are deleted',
  })
}

const toLetterTargets = (api: JetStreamApi, items: Item[]): RemovalTarget[] =>
  items.map(({letter}) => toLetterTarget(api, letter))

/**
 * The messages to delete. Each is returned once, although several consumers may have given up on
 * it.
 */
function toMessageTargets(items: Item[]): RemovalTarget[] {
  const messages = new Map<string, RemovalTarget>()
  for (const {letter, origin, held} of items) {
    const {stream, sequence} = letter
    if (origin) messages.set(messageKey(letter), held ?? {api: origin.api, stream, sequence})
  }
  return [...messages.values()]
}

/** `12 dead letters and 11 messages from ORDERS` */
function describe(items: Item[]): string {
  const messages = toMessageTargets(items)
  const streams = [...new Set(messages.map(({stream}) => stream))]
  const andMessages =
    messages.length > 0
      ? ` and ${counted(messages.length, 'message')} from ${streams.join(', ')}`
      : ''
  return `${counted(items.length, 'dead letter')}${andMessages}`
}
