import {randomBytes} from 'node:crypto'
import {readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect} from 'vitest'
import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {type LinkScenario, overLinks} from '#support/faults/links/matrix.ts'
import type {LinkTrial} from '#support/faults/links/trial.ts'
import type {Context} from '#support/faults/trial.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {Objects, sha256} from '#support/servers/objects.ts'
import {readContents} from '#topics/object/contents.ts'
import {findObject} from '#topics/object/find.ts'
import {findTarget, getFile} from '#topics/object/get.ts'
import {putObject} from '#topics/object/put.ts'
import {openUploadSource} from '#topics/object/source.ts'
import {listFiles, performActions, planDownload, planUpload} from '#topics/object/sync.ts'

/** More than a sync transfers at a time. */
const FILES = 6

/** Transfers the files of the folder, or the objects of the bucket. */
type Transfer = (context: Context, trial: LinkTrial, folder: string) => Promise<unknown>

/** Large messages are chunks of that size. Otherwise chunks have the default size. */
const chooseChunkSize = ({load}: LinkTrial) => (load.size > 128 * 1024 ? load.size : undefined)

const put: Transfer = async ({api, reporter, interrupt: signal}, trial, folder) => {
  const {bucket, name: stream} = trial.stream
  await using source = await openUploadSource(join(folder, '0'))
  const object = {bucket, name: '0', chunkSize: chooseChunkSize(trial)}
  const hooks = {announcement: Announcement.forOwnData(stream), signal, reporter}
  await putObject(api, source, object, hooks)
}

const get: Transfer = async ({api, reporter, interrupt: signal}, {stream}, folder) => {
  const found = await findObject(api, stream.bucket, '0')
  await getFile(api, found, findTarget('0', join(folder, '0')), {}, {signal, reporter})
}

const sync =
  ({isDown}: {isDown: boolean}): Transfer =>
  async ({api, reporter, interrupt: signal}, {stream: {bucket, name}}, folder) => {
    const {live} = await readContents(api, bucket, reporter)
    const objects = new Map(live.map((stored) => [stored.meta.name, stored]))
    const files = await listFiles(folder, reporter)
    const {actions} = isDown
      ? await planDownload(api, folder, files, objects, {deleting: false})
      : await planUpload(files, objects, {deleting: false})

    const errors: unknown[] = []
    const done = (_: unknown, error?: unknown) => error && errors.push(error)
    const announcement = Announcement.forOwnData(name)
    await performActions(api, {folder, bucket}, actions, {
      announcement,
      signal,
      reporter,
      onDone: done,
    })
    if (errors.length > 0) throw errors[0]
  }

/** Creates an empty bucket and an empty folder, and divides the load among some contents. */
async function prepare(trial: LinkTrial, files: number) {
  const {stream, client, bytes} = trial
  const objects = new Objects(client)
  stream.name = `OBJ_${stream.bucket}`
  await objects.create(stream.bucket, {storage: 'memory'})
  const contents = Array.from({length: files}, () => randomBytes(Math.ceil(bytes / files)))
  return {objects, bucket: stream.bucket, folder: temporaryFolder(), contents}
}

const fits: LinkScenario['fits'] = ({load}) => load !== 'small messages'

const upload = (name: string, files: number, transfer: Transfer): LinkScenario => ({
  name,
  direction: 'up',
  fits,
  async play(trial) {
    const {objects, bucket, folder, contents} = await prepare(trial, files)
    for (const [i, content] of contents.entries()) writeFileSync(join(folder, `${i}`), content)
    await trial.run((context) => transfer(context, trial, folder))

    const wanted: Record<string, number> = {}
    for (const [i, content] of contents.entries()) {
      expect(await objects.digest(bucket, `${i}`)).toBe(sha256(content))
      const {nuid, chunks} = await objects.info(bucket, `${i}`)
      wanted[nuid] = chunks
    }
    expect(await objects.chunks(bucket), 'the chunks in the bucket').toEqual(wanted)
  },
})

const download = (name: string, files: number, transfer: Transfer): LinkScenario => ({
  name,
  direction: 'down',
  fits,
  async play(trial) {
    const {objects, bucket, folder, contents} = await prepare(trial, files)
    for (const [i, content] of contents.entries()) {
      await objects.put(bucket, `${i}`, content, chooseChunkSize(trial))
    }
    await trial.run((context) => transfer(context, trial, folder))

    const found = readdirSync(folder).sort()
    expect(found.map((file) => [file, sha256(readFileSync(join(folder, file)))])).toEqual(
      contents.map((content, i) => [`${i}`, sha256(content)]),
    )
  },
})

await overLinks([
  upload('an object is stored', 1, put),
  download('an object is read', 1, get),
  upload('a folder is uploaded', FILES, sync({isDown: false})),
  download('a bucket is downloaded', FILES, sync({isDown: true})),
])
