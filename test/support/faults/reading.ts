import {expect} from 'vitest'
import {forwardTo} from '#core/output/reporter.ts'
import type {Read} from './readers.ts'
import {GAPS} from './stream.ts'
import type {Scenario} from './sweep.ts'
import type {Context, Trial} from './trial.ts'

const MESSAGES = 4

type Options = {config?: object; isNew?: boolean}

async function collect(trial: Trial, read: Read): Promise<string[]> {
  const shown: string[] = []
  const show = (body: Buffer) => void shown.push(String(body))
  await trial.run((context) => read({...context, stream: trial.stream, show, ready() {}}))
  return shown
}

/** A reader that ends by itself gets exactly the messages of the stream, or fails. */
export const readToEnd = (
  name: string,
  read: Read,
  {config, isNew, hasGaps = true}: Options & {hasGaps?: boolean} = {},
): Scenario => ({
  name,
  isNew,
  canRecreate: true,
  async play(trial) {
    const {stream} = trial
    if (hasGaps) await stream.createWithGaps(MESSAGES, config)
    else await stream.create(MESSAGES, config)
    const shown = await collect(trial, read)

    const {bodies, oldBodies} = stream
    if (!trial.error) {
      // The new stream may have been read up to the end of the old one.
      const oldEnd = hasGaps ? MESSAGES + GAPS : MESSAGES
      expect([oldBodies, bodies, bodies.slice(0, oldEnd)]).toContainEqual(shown)
    } else if (!oldBodies) {
      expect(shown).toEqual(bodies.slice(0, shown.length))
    }
  },
})

/** A reader gets the newest message that was not deleted and ends, or fails. */
export const readLast = (name: string, read: Read, {config, isNew}: Options = {}): Scenario => ({
  name,
  isNew,
  canRecreate: true,
  // It searches for the message.
  isRepetitive: true,
  async play(trial) {
    const {stream} = trial
    await stream.createWithGaps(MESSAGES, config)
    const shown = await collect(trial, read)

    const {bodies, oldBodies = bodies} = stream
    // The new stream may have been read up to the end of the old one.
    const lasts = [oldBodies, bodies, bodies.slice(0, MESSAGES + GAPS)].map((all) => all.slice(-1))
    if (!trial.error) expect(lasts).toContainEqual(shown)
    else if (!stream.oldBodies) expect([[], bodies.slice(-1)]).toContainEqual(shown)
  },
})

/**
 * A reader that follows a stream gets its messages and later ones, starts again with a notice if
 * the stream is created again, and says why it cannot read.
 */
export const follow = (
  name: string,
  read: Read,
  {config, isNew, skipsOld}: Options & {skipsOld?: boolean} = {},
): Scenario => ({
  name,
  isNew,
  canRecreate: true,
  async play(trial) {
    const {stream} = trial
    await stream.createWithGaps(MESSAGES / 2, config)
    let shown: string[] = []
    let storing: Promise<void> | undefined
    /** The messages that need not be shown. */
    let skipped = new Set<string>()

    const work = (context: Context) => {
      const storeMore = () => {
        if (storing) return
        if (skipsOld) skipped = new Set(stream.bodies)
        storing = stream.store(MESSAGES / 2)
      }
      const show = (body: Buffer) => {
        shown.push(String(body))
        storeMore()
        const isShown = (one: string) => skipped.has(one) || shown.includes(one)
        if (!stream.isChanging && stream.bodies.every(isShown)) context.stop()
        else void stream.changing.then(() => stream.bodies.every(isShown) && context.stop())
      }
      const reporter = forwardTo((notice) => {
        context.reporter.report(notice)
        if (notice.text.includes('starts again')) shown = []
      })
      return read({...context, reporter, stream, show, ready: () => skipsOld && storeMore()})
    }
    await trial.run(work, {follows: true})

    // A reader may be done before the stream is deleted.
    const isOld = shown[0]?.startsWith('m') && stream.oldBodies
    const wanted = (isOld || stream.bodies).filter((body) => !skipped.has(body))
    const found = shown.filter((body) => !skipped.has(body))
    expect(found).toEqual(wanted.slice(0, found.length))
    if (trial.error || found.length === wanted.length || stream.oldBodies) return

    const reasons = trial.warnings.filter(({text}) => /^Cannot read .*: /.test(text))
    expect(reasons.length, 'warnings that say why nothing is read').toBeGreaterThan(1)
  },
})
