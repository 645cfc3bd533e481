import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {listConsumers} from '#core/jetstream/api/consumers.ts'
import {listStreams} from '#core/jetstream/api/streams.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import {listDifferences} from '#core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {SILENT} from '#core/output/reporter.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {randomManifest, seeded} from '#support/random/manifests.ts'
import {listSeeds} from '#support/random/seeds.ts'
import {applyPlanned} from '#support/run/apply.ts'
import {recordIn} from '#support/run/reporter.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startServer} from '#support/servers/server.ts'
import {type Asset, formatAssetTitle} from '#topics/apply/config/defaults.ts'
import {chooseExportFormat} from '#topics/apply/export/export-files.ts'
import {readStored} from '#topics/apply/export/stored.ts'
import type {Change} from '#topics/apply/plan/change.ts'
import {planChanges} from '#topics/apply/plan/plan.ts'
import {readManifests, type Wanted} from '#topics/apply/read/read.ts'
import {describeUnmanaged} from '#topics/apply/report/render.ts'

/** The number of random files. Each has about 40 streams, buckets and consumers. */
const FILES = 12
const FORMATS = ['nats', 'kubernetes'] as const
const MINOR = {'2.9': 9, '2.10': 10, newest: 15} as const

const described = (seed: number, changes: Change[]) =>
  changes.map(({stream, consumer, differences}) => ({seed, stream, consumer, differences}))

describe.each(['2.9', '2.10', 'newest'] as const)('with nats-server %s', (version) => {
  let api: JetStreamApi
  beforeAll(async () => {
    const {url} = await startServer({jetstream: true, version})
    api = new JetStreamApi(await connectAsCommand(url), {timeout: 5000})
  })

  const read = async (text: string) => {
    const file = join(temporaryFolder(), 'all.yaml')
    writeFileSync(file, text)
    return readManifests([file], {env: {}, reporter: SILENT})
  }

  const apply = async (wanted: Wanted) => {
    const {changes} = await planChanges(api, wanted, {})
    return applyPlanned(api, changes)
  }

  /** Exports everything. Adds a warning to `lost` for settings that the format cannot express. */
  const exported = async (format: 'nats' | 'kubernetes', lost: string[] = []) => {
    const {found, all} = await readStored(api, [])
    return chooseExportFormat(format, all, recordIn(lost)).describe(found).toYaml()
  }

  test('a plan finds no differences after files were applied, or to an export', async () => {
    const open: unknown[] = []
    const refused: object[] = []
    for (const seed of listSeeds(FILES)) {
      const wanted = await read(JSON.stringify(randomManifest(seeded(seed), MINOR[version])))
      for (const {change, status, error} of await apply(wanted)) {
        if (status !== 'done') refused.push({seed, error, ...change})
      }
      const again = await planChanges(api, wanted, {})
      open.push(...described(seed, again.changes))

      for (const format of FORMATS) {
        const lost: string[] = []
        const plan = await planChanges(api, await read(await exported(format, lost)), {})
        const isKept = (asset: Asset) =>
          !lost.some((text) => text.includes(formatAssetTitle(asset)))
        open.push(...described(seed, plan.changes.filter(isKept)))
        open.push(...plan.unmanaged.filter(isKept).map(describeUnmanaged))
      }
    }

    expect(open).toEqual([])
    expect(refused).toEqual([])
  })

  test.each(FORMATS)('an export as %s creates the same configurations again', async (format) => {
    const listAll = async () => {
      const streams = (await listStreams(api)).items.map(({config}) => ({
        config,
        fields: STREAM_FIELDS,
      }))
      const lists = await Promise.all(streams.map(({config}) => listConsumers(api, config.name)))
      const consumers = lists.flatMap(({items}) =>
        items.map(({config}) => ({config, fields: CONSUMER_FIELDS})),
      )
      return [...streams, ...consumers]
    }

    const text = await exported(format)
    const before = await listAll()
    // The controller accepts the same rate only without its percent sign.
    for (const {config} of format === 'kubernetes' ? before : []) {
      if ('sample_freq' in config) config.sample_freq = String(config.sample_freq).replace('%', '')
    }
    for (const {config, fields} of before) {
      if (fields === STREAM_FIELDS) await api.request(`STREAM.DELETE.${config.name}`)
    }

    const outcomes = await apply(await read(text))
    expect(outcomes.filter(({status}) => status !== 'done')).toEqual([])

    const after = await listAll()
    expect(after.map(({config}) => config.name)).toEqual(before.map(({config}) => config.name))
    const differing = before.flatMap(({config, fields}, i) =>
      listDifferences(config, after[i]!.config, fields),
    )

    // `export` warns about these.
    const lost = format === 'kubernetes' ? ['republish.headers_only', 'description'] : []
    expect(differing.filter(({field}) => !lost.includes(field))).toEqual([])
  })
})
