import Ajv from 'ajv/dist/2020.js'
import {describe, expect, test} from 'vitest'
import {findType, loadSchema, messageTypes} from '#topics/schema/types.ts'
import {listFaults} from '#topics/schema/validate.ts'

const ajv = new Ajv({strict: false})

test.each(messageTypes)('%s has a complete schema of draft 2020-12', (type) => {
  const schema = loadSchema(type)
  expect(schema).toMatchObject({
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    title: type,
  })
  expect(ajv.validateSchema(schema)).toBe(true)

  const references = JSON.stringify(schema).matchAll(/"\$ref":"([^"]+)"/g)
  const definitions = Object.keys(schema.$defs ?? {}).map((name) => `#/$defs/${name}`)
  for (const [, reference] of references) {
    expect(definitions).toContain(decodeURIComponent(reference!))
  }
})

test('finds a type by its last part', () => {
  expect(findType('stream_action')).toBe('io.nats.jetstream.advisory.v1.stream_action')
  const parts = messageTypes.map((type) => type.slice(type.lastIndexOf('.') + 1))
  expect(parts).toEqual([...new Set(parts)])
  expect(findType('action')).toBeUndefined()
})

describe('faults', () => {
  const stream = {name: 'S', subjects: ['s.*']}
  const type = 'io.nats.jetstream.api.v1.stream_info_response'
  const event = {
    type: 'io.nats.jetstream.advisory.v1.stream_action',
    id: '1',
    timestamp: '2026-01-02T03:04:05Z',
  }

  const state = {messages: 0, bytes: 0, first_seq: 0, last_seq: 0, consumer_count: 0}

  test.each<[type: string, message: unknown, faults: string[]]>([
    ['stream_configuration', stream, []],
    ['stream_configuration', [], ['/: must be object but is []']],
    [
      'stream_configuration',
      {subjects: 's.*'},
      ['/name: is missing', '/subjects: must be array but is "s.*"'],
    ],
    [
      'stream_configuration',
      {...stream, max_mgs: 5},
      ['/max_mgs: is not a field of this message; did you mean max_msgs?'],
    ],
    [
      'stream_configuration',
      {...stream, mirror: {nam: 'A'}},
      [
        '/mirror/name: is missing',
        '/mirror/nam: is not a field of this message; did you mean name?',
      ],
    ],
    ['stream_configuration', {...stream, mirror: null}, []],
    ['stream_configuration', {...stream, mirror: 5}, ['/mirror: must be object but is 5']],
    [
      'stream_configuration',
      {...stream, retention: 'x'},
      ['/retention: must be one of limits, interest, workqueue but is "x"'],
    ],
    ['stream_configuration', {...stream, max_msgs: -2}, ['/max_msgs: must be >= -1 but is -2']],
    [
      'stream_configuration',
      {...stream, sources: [{name: 'A', opt_start_time: 'now'}]},
      ['/sources/0/opt_start_time: must match format "date-time" but is "now"'],
    ],
    ['stream_info_response', {type, config: stream, state, more: 1}, []],
    ['stream_info_response', {type, config: stream}, ['/state: is missing']],
    ['stream_info_response', {type, error: {code: 404}}, []],
    [
      'stream_info_response',
      {type, error: {code: '404'}},
      ['/error/code: must be number but is "404"'],
    ],
    [
      'stream_info_response',
      {type: 'x', error: {code: 404}},
      [`/type: must be "${type}" but is "x"`],
    ],
    ['stream_action', {...event, stream: 'S'}, ['/action: is missing']],
    ['stream_action', {...event, stream: 'S', action: 'create', more: 1}, []],
    [
      'stream_delete_response',
      {success: 'x'},
      ['/type: is missing', '/success: must be boolean but is "x"'],
    ],
    ['io.nats.nope', {}, ['unknown schema type io.nats.nope: `nats schema search` lists them']],
  ])('%s %j', (name, message, faults) =>
    expect(listFaults(message, name).toSorted()).toEqual(faults.toSorted()),
  )

  test('accept 64-bit integers', () => {
    expect(
      listFaults({...stream, first_seq: 18446744073709551615n}, 'stream_configuration'),
    ).toEqual([])
  })
})
