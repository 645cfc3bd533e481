// A replay publishes a "copy" of each "original", the message that a consumer gave up on. A "store"
// is a stream that keeps dead letters, and an "origin" is the stream of an original.

import {NatsCommand} from '#core/command.ts'
import {examples, textFlag, withGroups} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {checkDeletable} from '#core/jetstream/loss/remove.ts'
import {checkSubject} from '#core/message/subject.ts'
import {counted} from '#core/output/human.ts'
import {SILENT} from '#core/output/reporter.ts'
import {HELD_STREAM} from '#topics/dead-letters/held.ts'
import {countEach, stoppedAfter} from '#topics/dead-letters/problems.ts'
import {GRACE_MS, rereadAfterConfirmation} from '#topics/dead-letters/remove.ts'
import {
  type Missing,
  type OriginalMessage,
  readOriginals,
} from '#topics/dead-letters/replay/originals.ts'
import {
  checkAsConfirmed,
  listDeleted,
  type Plan,
  planReplay,
} from '#topics/dead-letters/replay/plan.ts'
import {performReplay, type Replayed} from '#topics/dead-letters/replay/publish.ts'
import {recoverPublishedOriginals} from '#topics/dead-letters/replay/published.ts'
import {
  checkAllReplayed,
  createUnpublishedError,
  describeEffect,
  describeOriginals,
  describeOthers,
  describePossiblyFinished,
  describeReplay,
  describeUnresolved,
  listProblems,
  listRefused,
  toResult,
  warnOfLeftovers,
} from '#topics/dead-letters/replay/report.ts'
import {
  checkHasSelection,
  createLetterSelector,
  idArg,
  letterChangeFlags,
  type Selected,
  selectionFlags,
  selectionGroups,
} from '#topics/dead-letters/select.ts'

export default class DeadLettersReplay extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Replay dead letters'
  static override description =
    `Publishes each message to its subject, with its headers and a new Nats-Msg-Id, reads the copy back, and then removes its dead letters. Headers that instruct the server, such as Nats-TTL, are omitted. All consumers of the subject receive the copy, not only the one that gave up: the question and --dry-run name them, and the older messages that limits delete.

In work queues and interest streams, the original is deleted. With --to, interest streams keep it for their other consumers. If the copy only fits without the original, the stream DEAD_LETTERS_HELD keeps the message in between.

Nothing is published if a stream would drop a copy, or delete unprocessed messages for it. Messages that are no longer stored, or for which a stream has no room, are skipped, and the exit code is 9.`
  static override examples = examples(
    '12 13 --force',
    '--stream ORDERS --since 2h --dry-run',
    '--all --to orders.retry --force',
  )
  static override exitCodes = {
    9: 'some messages were not published',
    10: '--dry-run found messages to publish',
  }
  static override args = {id: idArg}
  static override commonFlags = ['stream', 'consumer', 'all', 'to', 'dry-run']
  static override flags = withGroups(selectionGroups, {
    ...selectionFlags,
    ...letterChangeFlags,
    to: textFlag('SUBJECT', 'Publish to this subject instead of the original ones'),
  })

  async run(): Promise<ReturnType<typeof toResult> & {dry_run?: true}> {
    const {args, flags} = await this.parse(DeadLettersReplay)
    const {to} = flags
    const selection = {...flags, ...args}
    checkHasSelection(selection)
    if (to !== undefined) checkSubject(to, '--to')
    const decoder = await this.codecs.decoder(flags)
    const findLetters = createLetterSelector(selection, decoder, this.reporter, {isStrict: true})

    const api = await this.jetstream()
    const selected = await findLetters(api)
    const hasSeveralStores = selected.stores.length > 1
    checkDeletable(selected.stores.map(({config}) => config))

    const found = await readOriginals(selected.read())
    const {originals, missing} = await recoverPublishedOriginals(api, found, this.reporter)
    let plan = await planReplay(api, originals, {all: selected.all, to, reporter: this.reporter})
    if (originals.length + missing.length === 0) {
      const result = toResult(plan, missing)
      this.log('No dead letters')
      decoder?.finish(result)
      return result
    }

    this.announcePlan(plan, missing, hasSeveralStores)
    const isChange = plan.copies.length + plan.earlierCopies.length > 0
    if (flags['dry-run']) {
      const effect = `publish ${describeReplay(plan, to)}`
      const planned = toResult(plan, missing)
      const failure = createUnpublishedError(plan, missing, /* failed */ 0, {
        ...planned,
        dry_run: true,
      })
      if (!failure) return this.changes.preview(effect, planned, isChange)

      this.log(`Would ${effect}`)
      throw failure
    }

    const description = describeReplay(plan, to)
    const storeNames = selected.stores.map(({config}) => config.name)
    const originNames = [...originals, ...listDeleted(plan)].map(({config}) => config.name)
    const streams = [...storeNames, ...originNames, HELD_STREAM]
    const change = {effect: `publish ${description}`, question: `Publish ${description}?`, streams}
    // Without a change there is nothing to ask, but `performReplay` needs an announcement.
    const announcement = await (isChange
      ? this.changes.confirmLoss(change, flags)
      : this.changes.confirmLossIfAny(change, flags))

    if (flags.force) this.announceEffects(plan, to)
    else if (isChange) plan = await this.planAgain(api, plan, originals, selected, to)

    this.interruption.grace = GRACE_MS
    const replayed = await performReplay(api, plan, {
      announcement,
      reporter: this.reporter,
      interrupt: this.interrupt,
    })

    const result = toResult(plan, missing, replayed)
    this.report(plan, replayed, hasSeveralStores, result)
    checkAllReplayed(plan, replayed, missing, result)
    decoder?.finish(result)
    return result
  }

  private announcePlan(plan: Plan, missing: Missing[], hasSeveralStores: boolean): void {
    for (const [problem, count] of countEach(listProblems(missing))) {
      this.notice(`Skipping ${counted(count, 'message')}: ${problem}`)
    }

    if (plan.earlierCopies.length > 0) {
      this.notice(
        `Skipping ${counted(plan.earlierCopies.length, 'message')}: published by an earlier run`,
      )
    }

    for (const line of [
      ...describeUnresolved(listRefused(plan), hasSeveralStores),
      ...plan.warnings,
    ]) {
      this.inform(line)
    }

    const possiblyFinished = describePossiblyFinished(plan)
    if (possiblyFinished) this.notice(possiblyFinished)

    if (plan.originalsToHold.length > 0) {
      this.notice(
        `To make room for the copies, ${describeOriginals(plan.originalsToHold)} must move to stream ${HELD_STREAM} first`,
      )
    }
  }

  /** Prints the effects that the confirmation prompt names, for when --force skips it. */
  private announceEffects(plan: Plan, to: string | undefined): void {
    if (plan.otherConsumers.length > 0 && to === undefined) {
      this.notice(`The copies are ${describeOthers(plan, to)}`)
    }
    for (const loss of plan.losses) {
      this.changes.reporter.warn(`publishing deletes ${describeEffect(loss)}`)
    }
  }

  /**
   * Plans again after the prompt, because streams and dead letters can change while the user reads
   * it.
   */
  private async planAgain(
    api: JetStreamApi,
    confirmed: Plan,
    originals: OriginalMessage[],
    selected: Selected,
    to?: string,
  ) {
    const letterExists = await rereadAfterConfirmation(
      api,
      new Set(originals.map(({origin}) => origin)),
      selected.stores,
    )
    const remaining = originals.filter(({letters}) => letters.some(letterExists))
    const goneCount = originals.length - remaining.length
    if (goneCount > 0) {
      this.notice(`Skipping ${counted(goneCount, 'message')}: replayed or dropped meanwhile`)
    }

    // The first plan has printed the warnings.
    const plan = await planReplay(api, remaining, {
      all: selected.all.filter(letterExists),
      to,
      reporter: SILENT,
    })
    checkAsConfirmed(confirmed, plan)
    return plan
  }

  /** @throws CliError if the replay has stopped half-way */
  private report(plan: Plan, replayed: Replayed, hasSeveralStores: boolean, result: object): void {
    const {published, deletedOriginals, deletedLetters, unresolved, stopped} = replayed
    for (const line of describeUnresolved(unresolved, hasSeveralStores)) this.inform(line)
    warnOfLeftovers(replayed, this.reporter)

    if (!stopped) this.notice(`Published ${counted(published, 'message')} again`)
    if (deletedOriginals.size > 0) {
      this.changes.logDeletionToStderr(`Deleted ${describeOriginals([...deletedOriginals])}`)
    }
    if (deletedLetters > 0) {
      this.changes.logDeletionToStderr(`Deleted ${counted(deletedLetters, 'dead letter')}`)
    }
    if (stopped) {
      throw stoppedAfter(
        [{done: published, planned: plan.copies.length, noun: 'message'}],
        stopped,
        result,
      )
    }
  }
}
