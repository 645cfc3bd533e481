import {expect} from 'vitest'
import {ExitCode} from '#core/base/errors.ts'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {createApi} from '#core/jetstream/api/api.ts'
import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {SILENT} from '#core/output/reporter.ts'
import {expectBodies} from '#support/faults/links/bodies.ts'
import {type LinkScenario, overLinks} from '#support/faults/links/matrix.ts'
import {expectSteadyTransfer} from '#support/faults/links/patience.ts'
import type {LinkTrial} from '#support/faults/links/trial.ts'
import type {Context} from '#support/faults/trial.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {readDescription} from '#topics/backup/folder.ts'
import {planRestore, readAccount} from '#topics/backup/plan/plan.ts'
import {restoreWithProgress} from '#topics/backup/restore.ts'
import {saveStream} from '#topics/backup/save.ts'

type Work = (context: Pick<Context, 'api' | 'reporter' | 'interrupt'>) => Promise<unknown>

const save =
  ({stream}: LinkTrial, folder: string): Work =>
  ({api, reporter}) =>
    saveStream(
      api,
      stream.name,
      folder,
      {naming: 'by-format', consumers: true, check: false},
      {reporter},
    )

const restore =
  ({stream}: LinkTrial, folder: string): Work =>
  async ({api, reporter, interrupt: signal}) => {
    const request = {folder, backup: readDescription(folder), savedName: stream.name}
    const account = await readAccount(api)
    const plan = await planRestore(api, request, {withConsumers: true, ...account})
    const announcement = Announcement.forOwnData(stream.name)
    await restoreWithProgress(api, plan, {log() {}, reporter, signal, announcement})
  }

async function withoutLink({client}: LinkTrial, work: Work): Promise<void> {
  const settings = resolveSettings({server: client.nc.getServer(), timeout: '100s'}, {})
  const connection = await openConnection(settings, {reporter: SILENT})
  const {signal: interrupt} = new AbortController()
  await work({api: createApi(connection, settings), reporter: SILENT, interrupt}).finally(() =>
    closeConnection(connection),
  )
}

async function expectStream({stream}: LinkTrial, bodies: Buffer[]): Promise<void> {
  const stored = await stream.read()
  expectBodies(
    stored.map((body) => Buffer.from(body, 'latin1')),
    bodies,
  )
}

/** An archive has no messages, only bytes. */
const fits: LinkScenario['fits'] = ({load}) => load === 'a backlog'

const saving: LinkScenario = {
  name: 'a stream is backed up',
  direction: 'down',
  fits,
  async play(trial) {
    const folder = temporaryFolder()
    const bodies = await trial.fillStream({storage: 'file'})
    await trial.run(save(trial, folder))
    if (!trial.isCut) expectSteadyTransfer(trial.proxy.passages)

    await trial.stream.remove()
    await withoutLink(trial, restore(trial, folder))
    await expectStream(trial, bodies)
  },
}

const restoring: LinkScenario = {
  name: 'a stream is restored',
  direction: 'up',
  fits,
  async play(trial) {
    const {stream, client, isCut} = trial
    const folder = temporaryFolder()
    const bodies = await trial.fillStream({storage: 'file'})
    await withoutLink(trial, save(trial, folder))
    await stream.remove()
    await trial.run(restore(trial, folder), {mayFail: isCut})

    if (!isCut) expectSteadyTransfer(trial.proxy.passages)
    if (!trial.error) return expectStream(trial, bodies)
    expect(trial.error).toMatchObject({exitCode: ExitCode.Unreachable})
    const {streams} = await client.api('STREAM.NAMES')
    expect(streams ?? [], 'a partial stream').not.toContain(stream.name)
  },
}

await overLinks([saving, restoring])
