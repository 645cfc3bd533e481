import {NatsCommand} from '../../lib/command.ts'
import {isStored} from '../../lib/dead-letters/messages.ts'
import {type Copy, checkTargets, planCopies} from '../../lib/dead-letters/plan.ts'
import {countEach, stoppedAfter} from '../../lib/dead-letters/problems.ts'
import {checkAgain, GRACE_MS} from '../../lib/dead-letters/remove.ts'
import {publishCopies, type Replayed} from '../../lib/dead-letters/replay.ts'
import {changeFlags, idArg, needSelection, selectionFlags, selector} from '../../lib/dead-letters/select.ts'
import {CliError, ExitCode} from '../../lib/errors.ts'
import {examples, text} from '../../lib/flags.ts'
import {checkDeletable} from '../../lib/jetstream/remove.ts'
import {checkSubject} from '../../lib/message/subject.ts'
import {counted} from '../../lib/output/human.ts'

export default class DeadLettersReplay extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Publish messages again that consumers gave up on'
  static override description =
    `Publishes each message to its subject, with its headers and a new Nats-Msg-Id, and removes its dead letters when a stream has stored it. All consumers of the subject receive it, not only the one that gave up.

Work queues and interest streams would keep the original forever, so it is deleted. With --to, interest streams keep it for their other consumers.

Messages that are no longer stored are skipped, and the exit code is 9.`
  static override examples = examples(
    '12 13 --force',
    '--stream ORDERS --since 2h --dry-run',
    '--all --to orders.retry --force',
  )
  static override exitCodes = {9: 'some messages were not published', 10: '--dry-run found messages to publish'}
  static override args = {id: idArg}
  static override flags = {
    ...selectionFlags,
    ...changeFlags,
    to: text('SUBJECT', 'Publish to this subject instead of the original ones'),
  }

  async run() {
    const {args, flags} = await this.parse(DeadLettersReplay)
    const {to, decode, schema} = flags
    const selection = {...flags, ...args}
    needSelection(selection)
    if (to !== undefined) checkSubject(to, '--to')
    const {decoder} = await this.printing({decode, schema}, 'stored')
    const select = selector(selection, decoder, this.warn)
    const api = await this.jetstream()
    const {stores, all, read} = await select(api)
    checkDeletable(stores.map(({config}) => config))
    const {copies: planned, missing} = await planCopies(read(), all, to)
    await checkTargets(api, planned, to)
    const result = {planned: planned.length, published: 0, skipped: missing.size}
    if (planned.length + missing.size === 0) {
      this.log('No dead letters')
      decoder?.finish(result)
      return result
    }

    for (const [problem, count] of countEach(missing.values()))
      this.notice(`Skipping ${counted(count, 'message')}: ${problem}`)
    const plan = describe(planned, to)
    if (flags['dry-run']) return this.preview(`publish ${plan}`, result, planned.length > 0)
    let copies = planned
    if (planned.length > 0) {
      await this.confirm(`Publish ${plan}?`, flags)
      const exists = await checkAgain(api, new Set(planned.map(({origin}) => origin)), stores)
      copies = planned.filter(({letters}) => letters.some(exists))
      const resolved = planned.length - copies.length
      if (resolved > 0) this.notice(`Skipping ${counted(resolved, 'message')}: replayed or dropped meanwhile`)
    }

    this.grace = GRACE_MS
    const {interrupt, warn} = this
    const replayed = await publishCopies(api, copies, {warn, interrupt})
    const reported = this.report(replayed, copies.length, [...missing.values()], {
      ...result,
      published: replayed.published,
    })
    decoder?.finish(reported)
    return reported
  }

  /**
   * @param planned how many messages were to be published
   * @param missing why others cannot be published
   * @throws CliError if something is left to do
   */
  private report<R extends object>(replayed: Replayed, planned: number, missing: string[], result: R): R {
    const {published, refused, kept, stopped} = replayed
    for (const [problem, count] of countEach(refused))
      this.warn(`${counted(count, 'message')} not published: ${problem}`)
    for (const [problem, count] of countEach(kept))
      this.warn(`${counted(count, 'published message')} not removed from the dead letters: ${problem}`)
    if (stopped) throw stoppedAfter([{done: published, planned, noun: 'message'}], stopped, result)

    this.notice(`Published ${counted(published, 'message')} again`)
    const left = planned - published + missing.length
    const exitCode = ExitCode.Partial
    if (kept.length > 0) throw new CliError('some dead letters remain', {exitCode, hint: DROP_PUBLISHED, result})
    const hint = missing.every(isStored) ? TRY_AGAIN : DROP_MISSING
    if (left > 0) throw new CliError(`${counted(left, 'message')} not published`, {exitCode, hint, result})
    return result
  }
}

const DROP_PUBLISHED = 'their messages were published: delete these dead letters before the next replay'
const DROP_MISSING = "delete dead letters without a message: nats dead-letters drop --expression 'not stored'"
const TRY_AGAIN = 'their dead letters remain: run the command again when the cause is fixed'

/** `12 messages again to orders.retry, and delete 3 originals from ORDERS` */
function describe(copies: Copy[], to: string | undefined): string {
  const moved = copies.filter(({moves}) => moves)
  const streams = new Set(moved.map(({origin}) => origin.config.name))
  const target = to === undefined ? '' : ` to ${to}`
  const deletion =
    moved.length > 0 ? `, and delete ${counted(moved.length, 'original')} from ${[...streams].join(', ')}` : ''
  return `${counted(copies.length, 'message')} again${target}${deletion}`
}
