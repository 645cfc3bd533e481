import {mkdtempSync, rmSync, writeFileSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {onTestFinished, test} from 'vitest'
import type {Codec} from '#core/codecs/codec.ts'
import {Decoder} from '#core/codecs/decoder.ts'
import {MESSAGE_FIELDS, MessageFilter, MessageScope} from '#core/codecs/filter.ts'
import {openAvro} from '#core/codecs/formats/avro.ts'
import {openProtobuf} from '#core/codecs/formats/protobuf.ts'
import {loadSimpleCodecs} from '#core/codecs/load.ts'
import type {HeaderList} from '#core/message/headers.ts'
import {SILENT} from '#core/output/reporter.ts'
import {checkFilters, choice, type FilterField} from '#support/random/filters.ts'

const FIELDS = {
  type: {
    paths: ['headers["Type"]', 'headers.type', 'headers.TYPE[0]'],
    wrong: ['true'],
    choices: [choice('open', '"open"'), choice('paid', '"paid"')],
  },
  attempt: {
    paths: ['headers.Attempt', 'headers["attempt"][-1]'],
    hasOrder: true,
    choices: [choice('9', '9', '"9"'), choice('10', '10', '"10"')],
  },
  order_id: {
    paths: ['decoded.order_id', 'decoded["order_id"]'],
    hasOrder: true,
    wrong: ['true', '5'],
    choices: [choice('', '""'), choice('a', '"a"'), choice('é', '"\\u00e9"')],
  },
  cents: {
    paths: ['decoded.cents'],
    hasOrder: true,
    wrong: ['"many"', 'false'],
    choices: [
      choice(-9007199254740993n, '-9007199254740993'),
      choice(0, '0'),
      choice(90, '90', '"90"'),
      choice(500, '500', '"500"'),
      choice(9007199254740992, '9007199254740992'),
      choice(9007199254740993n, '9007199254740993', '"9007199254740993"'),
    ],
  },
  weight: {
    paths: ['decoded.weight'],
    hasOrder: true,
    wrong: ['"heavy"'],
    choices: [
      choice(0, '0', '0.0'),
      choice(0.1, '0.1'),
      choice(0.3, '0.3', '0.1 + 0.2'),
      choice(19.99, '19.99'),
    ],
  },
  sent: {
    paths: ['decoded.sent'],
    wrong: ['"yes"', '1'],
    choices: [choice(false, 'false'), choice(true, 'true')],
  },
  state: {
    paths: ['decoded.state'],
    wrong: ['1'],
    choices: [choice('OPEN', '"OPEN"'), choice('PAID', '"PAID"')],
  },
  at: {
    paths: ['decoded.at'],
    hasOrder: true,
    choices: [
      choice('2026-01-31T08:15:00Z', '"2026-01-31T09:15:00+01:00"'),
      choice('2026-01-31T08:15:00.500Z', '"2026-01-31T08:15:00.5Z"'),
    ],
  },
  count: {
    paths: ['.count', '#["count"]'],
    hasOrder: true,
    wrong: ['"x"'],
    wrap: (test) => `any(decoded.items, ${test})`,
    choices: [choice(0, '0'), choice(2, '2')],
  },
} satisfies {[name: string]: FilterField}

/** The filter is strict, as for commands that delete, so that each doubt is an error. */
async function checkFormat(
  codec: Codec | undefined,
  decoder: Decoder,
  fields: {[name in keyof typeof FIELDS]: FilterField},
) {
  await checkFilters(fields, (items) => {
    const messages = items.map(({type, attempt, count, ...body}) => ({
      subject: 'orders',
      headers: [
        ['Type', type],
        ['ATTEMPT', attempt],
      ] as HeaderList,
      data: codec?.encode({...body, items: [{count}]}) ?? new Uint8Array(),
    }))
    return (source, reporter) => {
      const filter = new MessageFilter(source, {
        decoder,
        reporter,
        fields: MESSAGE_FIELDS,
        isStrict: true,
      })

      const selected = messages.flatMap((message, i) =>
        filter.matches(new MessageScope(message)) ? [i] : [],
      )
      filter.finish()
      return selected
    }
  })
}

test.each(['json', 'msgpack', 'cbor'])(
  'a filter of %s gives the answer that its author meant, or an error',
  async (decode) => {
    const codecs = await loadSimpleCodecs((name) => name === decode)
    await checkFormat(
      codecs.get(decode),
      await Decoder.open({decode, form: 'raw', reporter: SILENT}),
      FIELDS,
    )
  },
)

function writeSchema(name: string, text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'nats-filter-'))
  onTestFinished(() => rmSync(folder, {recursive: true}))
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

const STATE: FilterField = {...FIELDS.state, wrong: ['"open"', '"SENT"', '1']}

test('a filter of protobuf gives the answer that its author meant, or an error', async () => {
  const path = writeSchema(
    'order.proto',
    `syntax = "proto3";
    import "google/protobuf/timestamp.proto";
    enum State { OPEN = 0; PAID = 1; }
    message Order {
      message Item { uint32 count = 1; }
      string order_id = 1; int64 cents = 2; float weight = 3; bool sent = 4; State state = 5;
      google.protobuf.Timestamp at = 6; repeated Item items = 7;
    }`,
  )

  const order_id = {...FIELDS.order_id, paths: ['decoded.order_id', 'decoded.orderId']}
  const decoder = await Decoder.open({schema: [path], form: 'raw', reporter: SILENT})
  await checkFormat(await openProtobuf(path), decoder, {...FIELDS, order_id, state: STATE})
})

test('a filter of avro gives the answer that its author meant, or an error', async () => {
  const types = {
    order_id: ['null', 'string'],
    cents: 'long',
    weight: {type: 'bytes', logicalType: 'decimal', precision: 6, scale: 2},
    sent: 'boolean',
    state: {type: 'enum', name: 'State', symbols: ['OPEN', 'PAID']},
    at: {type: 'long', logicalType: 'timestamp-millis'},
    items: {
      type: 'array',
      items: {type: 'record', name: 'Item', fields: [{name: 'count', type: 'int'}]},
    },
  }

  const fields = Object.entries(types).map(([name, type]) => ({name, type}))
  const path = writeSchema('order.avsc', JSON.stringify({type: 'record', name: 'Order', fields}))
  const decoder = await Decoder.open({schema: [path], form: 'raw', reporter: SILENT})
  await checkFormat(openAvro(path), decoder, {...FIELDS, state: STATE})
})
