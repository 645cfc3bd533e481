import {applyChanges} from '../../../src/lib/apply/perform/apply.ts'
import type {Change} from '../../../src/lib/apply/plan/change.ts'
import type {JetStreamApi} from '../../../src/lib/jetstream/api.ts'
import {Announcement} from '../../../src/lib/jetstream/loss/announcement.ts'

const silent = {log() {}, notice() {}, warn() {}, async confirm() {}}

/** Applies changes as `nats apply` does after all confirmations. */
export async function applyPlanned(api: JetStreamApi, changes: Change[]) {
  const plan = {effect: 'apply', streams: changes.map(({stream}) => stream)}
  const announcement = await Announcement.make(plan, {force: true}, silent)
  return applyChanges(api, changes, {
    announcement,
    interrupt: new AbortController().signal,
    report() {},
  })
}
