import {expect} from 'vitest'
import {publishOne} from '#core/jetstream/publish/one.ts'
import {Composer} from '#core/message/composer.ts'
import {SILENT} from '#core/output/reporter.ts'
import {type LinkScenario, overLinks} from '#support/faults/links/matrix.ts'
import type {PublishFlags} from '#topics/publish/flags.ts'
import {type PublishRecord, publishToStream} from '#topics/publish/store.ts'

const pipelined = (name: string, given: Partial<PublishFlags>): LinkScenario => ({
  name,
  direction: 'up',
  // Without IDs, a message in flight cannot be sent again.
  fits: ({isCut}) => !isCut || given.header !== undefined,
  async play(trial) {
    const {stream, client, load} = trial
    await stream.create(0)
    const subject = `${stream.prefix}.m{{Count}}`
    const body = 'x'.repeat(load.size)
    const composer = new Composer({
      subject,
      body,
      header: given.header,
      framing: 'eof',
      reporter: SILENT,
    })
    // Lines of stdin are pipelined, while few copies of an argument are not.
    Object.assign(composer, {single: false})

    const flags = {count: load.count, quiet: true, ...given} as PublishFlags
    const records: PublishRecord[] = []
    await trial.run(({api, reporter, interrupt}) => {
      const output = {reporter, emit: (record: PublishRecord) => records.push(record)}
      return publishToStream(api, composer, flags, {
        output,
        signal: interrupt,
        reconnectTimeout: api.timeout,
      })
    })

    const wanted = Array.from({length: load.count}, (_, i) => [i + 1, `${stream.prefix}.m${i + 1}`])
    const acknowledged = records.toSorted((a, b) => Number(a.seq) - Number(b.seq))
    expect(acknowledged.map(({seq, subject}) => [seq, subject])).toEqual(wanted)
    const {state} = await client.api(`STREAM.INFO.${stream.name}`)
    expect(state.messages, 'stored messages').toBe(load.count)
  },
})

const one: LinkScenario = {
  name: 'one message is stored',
  direction: 'up',
  fits: ({load}) => load === 'large messages',
  async play(trial) {
    const {stream, load} = trial
    await stream.create(0)
    const body = 'x'.repeat(load.size)
    await trial.run(({api}) =>
      publishOne(api, {subject: `${stream.prefix}.a`, data: Buffer.from(body)}),
    )
    expect((await stream.read()).map(({length}) => length)).toEqual([load.size])
  },
}

await overLinks([
  one,
  pipelined('pipelined messages are stored', {}),
  pipelined('pipelined messages with IDs are stored', {header: ['Nats-Msg-Id:{{Count}}']}),
])
