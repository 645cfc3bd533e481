import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {SILENT} from '#core/output/reporter.ts'
import {applyChanges} from '#topics/apply/perform/apply.ts'
import type {Change} from '#topics/apply/plan/change.ts'

const silent = {log() {}, reporter: SILENT, confirm: async () => false}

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
