import type {JetStreamApi} from '../../../src/lib/core/jetstream/api/api.ts'
import {Announcement} from '../../../src/lib/core/jetstream/api/destructive/announcement.ts'
import {SILENT} from '../../../src/lib/core/output/reporter.ts'
import {applyChanges} from '../../../src/lib/topics/apply/perform/apply.ts'
import type {Change} from '../../../src/lib/topics/apply/plan/change.ts'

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
