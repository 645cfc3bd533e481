import {mkdirSync, readFileSync, symlinkSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {UsageError} from '#core/base/errors.ts'
import {forwardTo, SILENT} from '#core/output/reporter.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {readManifests} from '#topics/apply/read/read.ts'

type Options = Partial<Parameters<typeof readManifests>[1]>

/** Writes files, and reads them or the given paths. */
async function readFiles(
  files: {[name: string]: string | Uint8Array},
  options: Options = {},
  paths = Object.keys(files),
) {
  const folder = temporaryFolder()
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), {recursive: true})
    writeFileSync(join(folder, name), text)
  }

  const notes: string[] = []
  const reporter = forwardTo(({text}) => notes.push(text.replaceAll(`${folder}/`, '')))
  const full = paths.map((path) => join(folder, path))

  try {
    const wanted = await readManifests(full, {env: {}, reporter, ...options})
    return {wanted, notes, error: undefined}
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    const text = [error.detail, error.hint].join('\n').replaceAll(`${folder}/`, '')
    return {wanted: new Map() as Awaited<ReturnType<typeof readManifests>>, notes, error: text}
  }
}

const read = (text: string | Uint8Array, options?: Options) => readFiles({'a.yaml': text}, options)

/** The configuration of the stream S. */
async function configOf(text: string | Uint8Array, options?: Options) {
  const {wanted, error} = await read(text, options)
  return error ?? wanted.get('S')?.config
}
const stream = (fields: string, options?: Options) =>
  configOf(`streams:\n  - name: S\n    ${fields}\n`, options)

/** The configuration of the consumer C. */
async function consumer(fields: string, options?: Options) {
  const {wanted, error} = await read(
    `streams: [{name: S, consumers: [{name: C, ${fields}}]}]`,
    options,
  )
  return error ?? wanted.get('S')?.consumers.get('C')?.config
}

describe('values', () => {
  test.each([
    ['subjects: "a,b"', {subjects: ['a', 'b']}],
    ['subjects: a.>, b.*', {subjects: ['a.>', 'b.*']}],
    ['subjects: [a, "*.b"]', {subjects: ['a', '*.b']}],
    ['storage: File', {storage: 'file'}],
    ['discard: New', {discard: 'new'}],
    ['retention: WorkQueue', {retention: 'workqueue'}],
    ['retention: work_queue', {retention: 'workqueue'}],
    ['max_bytes: 1Gi', {max_bytes: 2 ** 30}],
    ['max_bytes: 10 GiB', {max_bytes: 10 * 2 ** 30}],
    ['max_bytes: 1e+06', {max_bytes: 1_000_000}],
    ['max_msgs: 1_000_000', {max_msgs: 1_000_000}],
    ['max_msgs: unlimited', {max_msgs: -1}],
    ['max_age: -1', {max_age: 0}],
    ['max_age: 30d', {max_age: 2_592_000e9}],
    ['max_age: 3600000000000', {max_age: 3600e9}],
    ['compression: true', {compression: 's2'}],
    ['deny_delete: True', {deny_delete: true}],
    ['mirror: UP', {mirror: {name: 'UP'}}],
    ['sources: [UP, {name: DOWN}]', {sources: [{name: 'UP'}, {name: 'DOWN'}]}],
  ])('%s', async (fields, config) => {
    expect(await stream(fields)).toEqual(config)
  })

  test.each([
    [
      'max_age: 2592000',
      'max_age: 2592000 has no unit and would be nanoseconds; write 2592000s or 2592000ms',
    ],
    ['duplicate_window: 120', 'write 120s'],
    ['max_msgs: 1.000', 'max_msgs: 1.000 is not a whole number'],
    ['max_bytes: 1.5', 'is not a whole number'],
    ['storage: disk', 'storage: must be one of file, memory but is "disk"'],
    ['allow_direct: constructor', 'allow_direct: must be true or false'],
    ['subjects: [a b]', 'subjects: "a b" contains whitespace'],
    ['subjects: [a..b]', 'has an empty token'],
    ['subjects: ["{{.Values.subject}}"]', 'is a template, not a subject'],
    ['subjects: [a, ""]', 'subjects has an empty item'],
    ['subjects: [a, ]\n    sources: [null]', 'sources: the name is missing'],
    ['mirror: {filter_subject: a}', 'mirror: the name is missing'],
    ['description: !env NAME', 'the tag !env is not supported'],
    [
      'replicas: 1\n    num_replicas: 3',
      'a.yaml:4:5: num_replicas is already set in a stream under another name',
    ],
    ['prevent_delete: ${UNSET:-}', 'prevent_delete is empty'],
    ['prevent_delete: yes', 'prevent_delete: must be true or false'],
    ['consumers: [{name: C, durable_name: D}]', 'name and durable_name must be the same'],
    ['constructor: 1', 'a stream has no "constructor"'],
    ['__proto__: {a: b}', 'a stream has no "__proto__"'],
  ])('refuses %s', async (fields, error) => {
    expect(await stream(fields)).toContain(error)
  })

  test.each(['mirror: {filter_subject: a}', 'mirror: ""', 'sources: [null, {filter_subject: a}]'])(
    'refuses %s in a bucket',
    async (field) =>
      expect((await read(`buckets: [{name: B, ${field}}]`)).error).toContain('the name is missing'),
  )

  test.each(['constructor', '__proto__', 'toString'])(
    'a file, a kind and metadata can be named %s',
    async (name) => {
      expect((await read(`streams: []\n${name}: []`)).error).toContain(
        `a.yaml:2:1: the file has no "${name}"`,
      )
      const manifest = `apiVersion: jetstream.nats.io/v1beta2\nkind: ${name}\nspec: {}`
      expect((await read(manifest)).error).toContain(`a.yaml:2:7: kind: "${name}" is not valid`)
      expect(await stream(`metadata: {${name}: x}`)).toEqual({
        metadata: Object.fromEntries([[name, 'x']]),
      })

      const {wanted} = await read(`streams: [{name: ${name}, consumers: [{name: ${name}}]}]`)
      expect(wanted.get(name)?.consumers.get(name)?.config).toEqual({durable_name: name})
    },
  )

  test('a list item with a comma is one subject, with a notice', async () => {
    const {wanted, notes} = await read('streams: [{name: S, subjects: ["a,b"]}]')
    expect(wanted.get('S')?.config).toEqual({subjects: ['a,b']})
    expect(notes).toEqual(['a.yaml: subjects: "a,b" is one subject with a comma'])
    expect(await consumer('filter_subject: "a,b"')).toContain(
      'write several subjects as a list in filter_subjects',
    )
  })

  test('a time without a zone is local, with a notice', async () => {
    const {wanted, notes} = await read(
      'streams: [{name: S, mirror: {name: UP, opt_start_time: 2026-01-02}}]',
    )
    const start = new Date(2026, 0, 2).toISOString().replace('.000Z', 'Z')
    expect(wanted.get('S')?.config).toEqual({mirror: {name: 'UP', opt_start_time: start}})
    expect(notes).toEqual([expect.stringContaining('opt_start_time: 2026-01-02 has no time zone')])
  })

  test('durations of JSON are nanoseconds, and its descriptions and metadata have no variables', async () => {
    const config = {
      name: 'S',
      max_age: 120,
      description: '${HOME}',
      metadata: {a: '${HOME}', b: '$${'},
    }

    const {name: _, ...read} = config
    for (const file of [config, {config}, [{config}], {streams: [config]}]) {
      expect(await configOf(JSON.stringify(file))).toEqual(read)
    }

    const template = {...config, name: '${NAME}', max_age: '${AGE}'}
    expect(await configOf(JSON.stringify(template), {env: {NAME: 'S', AGE: '1s'}})).toEqual({
      ...read,
      max_age: 1e9,
    })
  })
})

describe('special characters of YAML', () => {
  test.each([
    [
      'filter_subject: *.paid',
      '* begins an alias, but there is no such anchor; if it is a string, put it in quotes',
    ],
    ['filter_subjects: [a, *.paid]', 'put it in quotes'],
    ['filter_subject: *', 'put it in quotes'],
    ['filter_subjects: [a, >]', 'put it in quotes'],
  ])('%s never resets a filter', async (fields, error) => {
    expect(await consumer(fields)).toContain(error)
  })

  test.each(['subjects: *typo', 'subjects: >', 'subjects:\n      - >', 'subjects:\n      - *.a'])(
    '%s never replaces subjects',
    async (fields) => expect(await stream(fields)).toContain('in quotes'),
  )
})

describe('an empty value', () => {
  test.each([
    ['max_age', 'max_msgs', 'max_bytes', 'duplicate_window', 'num_replicas'],
    ['compression', 'storage', 'retention', 'allow_direct', 'persist_mode'],
  ])('is the default of %s, %s, %s, %s and %s', async (...names) => {
    for (const name of names) {
      expect(await stream(`${name}: ""`)).toEqual({[name]: null})
      expect(await stream(`${name}: \${UNSET:-}`)).toEqual({[name]: null})
    }
  })

  test.each(['subjects', 'discard', 'max_msgs_per_subject'])('is refused for %s', async (name) => {
    for (const value of ['', '""', '${UNSET:-}', '" "']) {
      expect(await stream(`${name}: ${value}`)).toMatch(
        new RegExp(`^a.yaml:3:\\d+: ${name} is empty`),
      )
    }
  })

  test('is no filter, unless it comes from a variable', async () => {
    expect(await consumer('filter_subject: "", filter_subjects: [a]')).toMatchObject({
      filter_subjects: ['a'],
    })
    expect(await consumer('filter_subject: , filter_subjects: ""')).toMatchObject({
      filter_subject: null,
      filter_subjects: [],
    })
    expect(await stream('mirror: {name: A, filter_subject: ""}')).toEqual({
      mirror: {name: 'A', filter_subject: ''},
    })

    for (const name of ['filter_subject', 'filter_subjects']) {
      expect(await consumer(`${name}: "\${UNSET:-}"`)).toContain(`${name} is empty`)
    }
  })

  test('is refused for the history of a bucket', async () => {
    expect((await read('buckets: [{name: B, history: ""}]')).error).toContain('history is empty')
  })

  test('is the default of a resource for Kubernetes', async () => {
    const resource = (kind: string, spec: string) =>
      `apiVersion: jetstream.nats.io/v1beta2\nkind: ${kind}\nspec: {${spec}}`
    const config = await configOf(
      resource(
        'Stream',
        'name: S, maxAge: "", compression: "", subjectDeleteMarkerTtl: "", servers: [], creds: ""',
      ),
    )

    expect(config).toMatchObject({
      max_age: 0,
      compression: null,
      subject_delete_marker_ttl: null,
      storage: 'memory',
    })

    const {wanted} = await read(
      resource(
        'Consumer',
        'streamName: S, durableName: C, ackWait: 1ns, pauseUntil: "", pinnedTtl: "", priorityPolicy: ""',
      ),
    )

    const consumer = wanted.get('S')?.consumers.get('C')?.config
    expect(consumer).toMatchObject({pause_until: null, priority_policy: null})
    expect(consumer).not.toHaveProperty('ack_wait')
  })
})

describe('files', () => {
  const STREAM = 'streams: [{name: S}]'

  test('can be the examples of the manual', async () => {
    const pages = ['guides/apply.md', 'reference/apply-rules.md']
    const text = pages.map((page) => readFileSync(join(ROOT, 'docs', page), 'utf8')).join('\n')
    const blocks = [...text.matchAll(/```yaml\n(.*?)```/gs)].map(([, block]) => block!)
    const examples = blocks.filter((block) => /^streams:/m.test(block))
    const read = await Promise.all(examples.map((example) => readFiles({'a.yaml': example})))

    expect(read.map(({wanted, error}) => error ?? [...wanted.keys()])).toEqual([
      ['ORDERS', 'KV_CONFIG', 'OBJ_INVOICES'],
      ['ORDERS'],
      ['ORDERS', 'RETURNS'],
    ])
  })

  test('can have merge keys, lists of them, and keys that begin with x-', async () => {
    const text = `
x-limits: &limits {max_age: 1d, max_msgs: 5}
x-safe: &safe {max_age: 2d, deny_delete: true}
streams:
  - &base
    name: R
    subjects: [r]
    consumers: [{name: C}]
  - <<: *base
    name: S
    subjects: [s]
  - {name: T, <<: [*limits, *safe]}`

    const {wanted} = await read(text)
    expect(wanted.get('S')).toMatchObject({
      config: {subjects: ['s']},
      consumers: new Map([['C', expect.anything()]]),
    })
    expect(wanted.get('T')?.config).toEqual({max_age: 86_400e9, max_msgs: 5, deny_delete: true})
  })

  test.each([
    ['CRLF', (text: string) => text.replaceAll('\n', '\r\n')],
    ['CR', (text: string) => text.replaceAll('\n', '\r')],
    ['a byte order mark', (text: string) => `\uFEFF${text}`],
    ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ])('can have %s', async (_, convert) => {
    const text = 'streams:\n  - name: S\n    subjects:\n      - a\n      - b\n    description: ü\n'
    expect(await configOf(convert(text))).toEqual({subjects: ['a', 'b'], description: 'ü'})
  })

  test('a folder includes its subfolders, without hidden ones and loops', async () => {
    const {wanted} = await readFiles(
      {
        'f/a/s.yaml': STREAM,
        'f/t.yml': 'streams: [{name: T}]',
        'f/.git/x.yaml': ':',
        'f/README.md': ':',
      },
      {},
      ['f'],
    )
    expect([...wanted.keys()]).toEqual(['S', 'T'])

    const loop = temporaryFolder()
    writeFileSync(join(loop, 'a.yaml'), STREAM)
    symlinkSync(loop, join(loop, 'again'))
    expect((await readManifests([loop], {env: {}, reporter: SILENT})).size).toBe(1)
  })

  test('subfolders for several environments are not mixed', async () => {
    const files = {'f/prod/s.yaml': STREAM, 'f/test/s.yaml': STREAM}
    expect((await readFiles(files, {}, ['f'])).error).toContain(
      'f/test/s.yaml:1:11: stream S is also in another folder',
    )
    expect((await readFiles(files, {}, ['f/test', 'f/prod'])).wanted.size).toBe(1)
    expect((await readFiles(files, {}, ['f/test', 'f/test/s.yaml'])).wanted.size).toBe(1)
  })

  describe('a folder and a file in its subfolder', () => {
    const override = (limit: number) => `streams: [{name: S, max_msgs: ${limit}}]`
    const base = {'f/s.yaml': 'streams: [{name: S, subjects: [s]}]'}

    test.each([
      ['f/envs/prod.yaml', 'f/envs/test.yaml', 'f/envs/prod.yaml'],
      ['f/envs/prod/s.yaml', 'f/envs/test/s.yaml', 'f/envs/prod'],
      ['f/prod/s.yaml', 'f/test/s.yaml', 'f/prod'],
    ])('%s overrides the folder, and %s is left out', async (prod, other, path) => {
      const files = {
        ...base,
        [prod]: override(1),
        [other]: 'streams: [{name: S, max_age: "${AGE}"}, {name: TEST}]',
      }

      const {wanted, notes} = await readFiles(files, {}, ['f', path])
      expect([...wanted].map(([name, {config}]) => [name, config])).toEqual([
        ['S', {subjects: ['s'], max_msgs: 1}],
      ])
      expect(notes).toEqual([`ignored files of other environments: ${other}`])
    })

    test('other subfolders have to be named', async () => {
      const files = {
        ...base,
        'f/envs/prod.yaml': override(1),
        'f/more/t.yaml': 'streams: [{name: T}]',
      }
      expect((await readFiles(files, {}, ['f', 'f/envs/prod.yaml'])).error).toContain(
        'it does not name f/more/t.yaml',
      )
      expect((await readFiles(files, {}, ['f', 'f/more', 'f/envs/prod.yaml'])).wanted.size).toBe(2)
    })
  })

  test.each(['{"retries": 3}', '{"name": "shop"}', '[1, 2]', '{ not: [YAML', '\0\0'])(
    'the value of a key is not read as configuration: %j',
    async (value) => {
      for (const file of ['a.json', 'values/z.yaml']) {
        const files = {
          'f/b.yaml': `buckets: [{name: B, keys: {k: {file: ./${file}}}}]`,
          [`f/${file}`]: value,
        }
        const {wanted} = await readFiles(files, {}, ['f'])
        expect([...wanted].map(([name, {keys}]) => [name, String(keys?.get('k'))])).toEqual([
          ['KV_B', value],
        ])
      }
    },
  )

  test.each([
    '',
    '# nothing\n',
    'streams: []',
    'streams:\n',
    'kind: ConfigMap\napiVersion: v1\ndata: {a: b}',
    '[]',
    '{}',
  ])('refuses %j, because it defines nothing', async (text) =>
    expect((await read(text)).error).toContain('no streams, consumers or buckets found'),
  )

  test('a file can be for a context', async () => {
    const text = `context: prod\n${STREAM}`
    expect((await read(text, {context: 'prod'})).wanted.size).toBe(1)
    expect((await read(text, {context: 'test'})).error).toContain(
      'a.yaml:1:10: this file is for the context "prod", but "test" is in use',
    )
    expect((await read(text)).error).toContain('no context selects the server')
  })

  test('can protect streams, which later files can change', async () => {
    const first =
      'streams: [{name: S, prevent_delete: true, prevent_update: true, consumers: [{name: C, prevent_delete: true}]}]'
    const {wanted} = await readFiles({
      'a.yaml': first,
      'b.yaml': 'streams: [{name: S, prevent_update: false}]',
    })
    expect(wanted.get('S')).toMatchObject({preventDelete: true, preventUpdate: false, config: {}})
    expect(wanted.get('S')?.consumers.get('C')).toEqual({
      preventDelete: true,
      config: {durable_name: 'C'},
      hasOnlyAdditions: true,
      hasPastPause: false,
    })

    const manifest =
      'apiVersion: jetstream.nats.io/v1beta2\nkind: Stream\nspec: {name: S, preventUpdate: true}'
    expect((await read(manifest)).wanted.get('S')).toMatchObject({preventUpdate: true})
  })

  test('with a consumer without a stream, or with templates, have errors with a solution', async () => {
    const consumerFile = '{"name": "C", "durable_name": "C", "ack_policy": "explicit"}'
    expect((await read(consumerFile)).error).toContain(
      'a.yaml:1:1: the name of the stream is missing',
    )

    const resource = 'apiVersion: jetstream.nats.io/v1beta2\nkind: Consumer\nspec: {durableName: C}'
    expect((await read(resource)).error).toContain('a.yaml:3:7: the name of the stream is missing')
    const {wanted} = await read(consumerFile.replace('{', '{"stream_name": "S", '))
    expect([...wanted.get('S')!.consumers.keys()]).toEqual(['C'])

    for (const template of [
      'name: {{ .Values.name }}',
      'name: "{{ .Values.name }}"',
      'name: S\n{{- if .x }}\n{{ end }}',
    ]) {
      expect(
        (await read(`apiVersion: jetstream.nats.io/v1beta2\nkind: Stream\nspec:\n  ${template}`))
          .error,
      ).toContain('helm template')
    }
  })

  test('can have the output of several commands', async () => {
    const infos = ['S', 'T'].map((name) => ({config: {name, max_age: 1000}}))
    for (const indent of [undefined, 2]) {
      const {wanted} = await read(
        infos.map((info) => `${JSON.stringify(info, null, indent)}\n`).join(''),
      )
      expect([...wanted]).toEqual(
        infos.map(({config: {name}}) => [name, expect.objectContaining({config: {max_age: 1000}})]),
      )
    }
  })

  test.each([
    'streams: {S: {subjects: a}}',
    'streams: [S]',
    'streams: [{name: S, consumers: [C]}]',
  ])('with wrong items have an error that shows the right form: %s', async (text) =>
    expect((await read(text)).error).toMatch(
      /^a.yaml:1:\d+: begin each item of \w+ with "- name: NAME"\n/,
    ),
  )

  test('a resource with a typing error is not skipped', async () => {
    const manifest = (kind: string) =>
      `apiVersion: jetstream.nats.io/v1beta2\nkind: ${kind}\nspec: {name: S}\n---\n`
    expect((await read(manifest('stream') + manifest('Stream'))).error).toContain(
      'did you mean Stream?',
    )
    expect((await read(manifest('Account') + manifest('Stream'))).notes).toEqual([
      'a.yaml: ignored Account: it is not a stream, consumer or bucket',
    ])
  })

  test('refuses a file above 16 MiB at once', async () => {
    await expect(read(`streams: [${'a'.repeat(16 * 2 ** 20)}]`)).rejects.toThrow(
      'is too large: the maximum is 16 MiB',
    )
  })

  test.each(['1,', '1\n', '1\r\n', '1\r', '[]', '- ', 'a: '])(
    'refuses a million values with %j at once',
    async (value) => {
      const {error} = await read(`x-list: [${value.repeat(1_000_001)}]`)
      expect(error).toContain('has more than 1,000,000 line breaks, commas and brackets; split it')
    },
  )

  test('reads a file above 4 MiB', async () => {
    const {error} = await read(`${`# ${'a'.repeat(1024)}\n`.repeat(5000)}streams: [{name: A}]`)
    expect(error).toBeUndefined()
  })
})

describe('manifests for several accounts', () => {
  const manifest = (name: string, connection: string) =>
    `apiVersion: jetstream.nats.io/v1beta2\nkind: Stream\nspec: {name: ${name}, ${connection}}\n---\n`

  test('are refused, unless one is chosen', async () => {
    const text = manifest('S', 'account: a, maxAge: 1h') + manifest('S', 'account: b, maxAge: 2h')
    expect((await read(text)).error).toContain(
      'for several accounts: a (a.yaml:3:7), b (a.yaml:7:7)\nchoose one with',
    )

    const {wanted, error} = await read(text, {account: 'b'})
    expect({error, config: wanted.get('S')?.config}).toMatchObject({
      error: undefined,
      config: {max_age: 7200e9},
    })
    expect((await read(text, {account: 'c'})).error).toContain('no manifest is for the account c')
  })

  test('include those without an account, which belong to the default one', async () => {
    const text = manifest('S', 'account: a') + manifest('T', 'maxAge: 1h')
    expect((await read(text)).error).toContain('a (a.yaml:3:7), the default one (a.yaml:7:7)')
  })

  test('and for several namespaces are refused if they define the same stream', async () => {
    const inNamespace = (name: string) =>
      manifest('S', '').replace('spec', `metadata: {namespace: ${name}, name: s}\nspec`)
    const files = {'f/a.yaml': inNamespace('prod'), 'f/b.yaml': inNamespace('test')}
    expect((await readFiles(files, {}, ['f'])).error).toContain(
      'stream S is also in the resource prod/s (f/a.yaml:4:7)',
    )
    expect((await readFiles(files, {}, ['f/a.yaml', 'f/b.yaml'])).wanted.size).toBe(1)
  })

  test.each([
    [
      'servers: ["nats://u:secret@one"]',
      'servers: ["nats://two"]',
      'several servers: nats://u:***@one',
    ],
    ['jsDomain: hub', 'jsDomain: leaf', 'several domains: hub'],
    ['creds: /a.creds', 'creds: /b.creds', 'several credentials: /a.creds'],
  ])('%s and %s are refused', async (one, other, error) => {
    expect((await read(manifest('S', one) + manifest('T', other))).error).toContain(error)
  })
})
