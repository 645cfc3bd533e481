import {describe, expect, test} from 'vitest'
import {readPlan} from '#topics/bench/commands/plan-file/read.ts'
import {Rendezvous} from '#topics/bench/commands/plan-file/run.ts'
import {readWords} from '#topics/bench/run/agent-arguments.ts'
import {createPlan} from '#topics/bench/run/create-plan.ts'

const read = (text: string) => readPlan(text, 'plan.yaml')
const stagesOf = async (text: string) => (await read(text)).stages

describe('a plan file', () => {
  test('contains stages with jobs, whose fields are flags', async () => {
    const plan = await read(`
name: nightly
defaults: {msgs: 10k, size: 1KiB}
stages:
  - name: publish
    jobs:
      - {kind: pub, subject: b.a, clients: 4, rate: 1e6, header: ["A:1", "B:2"]}
  - name: mix
    jobs:
      - {name: writers, kind: js pub async, subject: b.js, stream: BENCH, create: true, duration: 1m30s}
      - {kind: js pub sync, subject: b.js, stream: BENCH, msgs: 500}
      - {kind: js pub sync, subject: b.js, stream: BENCH}
`)
    expect(plan.name).toBe('nightly')
    expect(plan.stages.map(({name, jobs}) => [name, jobs.map((job) => job.name)])).toEqual([
      ['publish', ['pub']],
      ['mix', ['writers', 'js pub sync', 'js pub sync 2']],
    ])

    expect(plan.stages.flatMap(({jobs}) => jobs.map((job) => job.plan))).toMatchObject([
      {
        kind: 'pub',
        subject: 'b.a',
        clients: 4,
        messages: 10_000,
        size: 1024,
        rate: 1e6,
        headers: ['A:1', 'B:2'],
      },
      {
        kind: 'js pub async',
        subject: 'b.js',
        stream: {name: 'BENCH', create: true},
        duration: 90_000,
      },
      {kind: 'js pub sync', messages: 500, clients: 1},
      {kind: 'js pub sync', messages: 10_000},
    ])
  })

  test.each([
    ['TRUE', true],
    ['True', true],
    ['FALSE', false],
  ])('reads %s as %s', async (text, create) => {
    const job = `{kind: js pub sync, subject: b, create: ${text}}`
    const [stage] = await stagesOf(`stages: [{name: a, jobs: [${job}]}]`)
    expect(stage!.jobs[0]!.plan.stream!.create ?? false).toBe(create)
  })

  test('an agent reads the same plan from the flags of a job', async () => {
    const [stage] = await stagesOf(`
defaults: {purge: true, doubleack: true}
stages:
  - name: all
    jobs:
      - {kind: pub, subject: b.a, rate: 1e6, header: ["A:1", "-B: 2=3"], multisubject: false, idle-timeout: 1m}
      - {kind: js pub async, subject: b.js, create: true, purge: false, dedupwindow: 1m30s, maxbytes: 1GiB}
      - {kind: js consume, acks: all, doubleack: false, filter: [a, b.*]}
      - {kind: kv put, randomize: 5, size: 1k}
`)
    for (const {plan, words} of stage!.jobs) {
      expect(createPlan(plan.kind, await readWords(plan.kind, words))).toEqual(plan)
    }
  })

  test('reads values like flags, not like YAML', async () => {
    const [stage] = await stagesOf(
      'stages: [{name: 010, jobs: [{kind: pub, subject: no, msgs: 0o17, size: 1_0}]}]',
    ).catch((error) => [error])
    expect(stage.detail.split('\n')).toEqual([
      'plan.yaml:1:60: msgs: "0o17" is not a number of messages; give a whole number from 1 to 9007199254740991, for example 1000 or 10k',
      'plan.yaml:1:72: size: "1_0" is not a size; give a number of bytes from 1 up, for example 128, 1KiB or 64k',
    ])
    expect(
      await stagesOf('stages: [{name: 010, jobs: [{kind: pub, subject: no, msgs: 010}]}]'),
    ).toMatchObject([{name: '010', jobs: [{plan: {subject: 'no', messages: 10}}]}])
  })

  test('accepts aliases of flags', async () => {
    const stages = await stagesOf(
      'defaults: {rate: 5}\nstages: [{name: s, sweep: {rate: [1, 2]}, jobs: [{kind: pub, subject: a}, {kind: pub, subject: b, throughput: 6}]}]',
    )
    expect(stages.map(({name, jobs}) => [name, ...jobs.map(({plan}) => plan.rate)])).toEqual([
      ['s rate=1', 1, 6],
      ['s rate=2', 2, 6],
    ])
  })

  test('supports anchors and aliases', async () => {
    const stages = await stagesOf(`
stages:
  - name: a
    jobs: &jobs
      - &job {kind: pub, subject: b.a}
  - {name: b, jobs: *jobs}
  - {name: c, jobs: [*job]}
`)
    expect(stages.map(({jobs}) => jobs[0]!.plan.subject)).toEqual(['b.a', 'b.a', 'b.a'])
  })
})

describe('a sweep', () => {
  test('creates a stage for each combination', async () => {
    const stages = await stagesOf(`
stages:
  - name: sizes
    sweep: {size: [16, 1KiB], clients: [1, 4]}
    jobs: [{kind: pub, subject: b.a}]
`)
    expect(stages.map(({name, jobs: [job]}) => [name, job!.plan.size, job!.plan.clients])).toEqual([
      ['sizes size=16 clients=1', 16, 1],
      ['sizes size=16 clients=4', 16, 4],
      ['sizes size=1KiB clients=1', 1024, 1],
      ['sizes size=1KiB clients=4', 1024, 4],
    ])
  })

  test('of one job does not affect others, nor fields with their own value', async () => {
    const stages = await stagesOf(`
defaults: {clients: 2}
stages:
  - name: mix
    sweep: {size: [16, 32]}
    jobs:
      - {name: p, kind: pub, subject: b.a, sweep: {clients: [1, 4]}}
      - {name: q, kind: pub, subject: b.a, size: 64}
`)
    expect(
      stages.map(({name, jobs}) => [name, jobs.map(({plan}) => [plan.size, plan.clients])]),
    ).toEqual([
      [
        'mix size=16 p.clients=1',
        [
          [16, 1],
          [64, 2],
        ],
      ],
      [
        'mix size=16 p.clients=4',
        [
          [16, 4],
          [64, 2],
        ],
      ],
      [
        'mix size=32 p.clients=1',
        [
          [32, 1],
          [64, 2],
        ],
      ],
      [
        'mix size=32 p.clients=4',
        [
          [32, 4],
          [64, 2],
        ],
      ],
    ])
  })

  test('can vary the kind', async () => {
    const stages = await stagesOf(
      'stages: [{name: s, sweep: {kind: [js pub sync, js pub async]}, jobs: [{subject: b.a, create: true}]}]',
    )
    expect(stages.map(({name, jobs}) => [name, jobs[0]!.plan.kind])).toEqual([
      ['s kind=js pub sync', 'js pub sync'],
      ['s kind=js pub async', 'js pub async'],
    ])
  })
})

describe('errors', () => {
  const job = '{kind: pub, subject: b.a}'
  test.each([
    ['', '1:1: a plan must be a mapping, with lines of NAME: VALUE'],
    ['hello', '1:1: a plan must be a mapping, with lines of NAME: VALUE'],
    ['[1]', '1:1: a plan must be a mapping, with lines of NAME: VALUE'],
    ['a: b: c', '1:4: not YAML: Nested mappings are not allowed in compact mappings'],
    ['name: x', '1:1: a plan needs stages, a list'],
    ['stages: []', '1:9: stages is empty'],
    ['stages:', '1:1: stages must be a list, for example - name: first'],
    ['stages: {}', '1:9: stages must be a list, for example - name: first'],
    ['stages: [{name: a, jobs: []}]', '1:26: jobs is empty'],
    ['stages: [{name: a}]', '1:10: a stage needs jobs, a list'],
    [`stages: [{jobs: [${job}]}]`, '1:10: a stage needs a name'],
    [`stages: [{name: , jobs: [${job}]}]`, '1:11: name is empty'],
    ['stages: [a]', '1:10: a stage must be a mapping, with lines of NAME: VALUE'],
    [
      'stages: [{name: a, jobs: [pub]}]',
      '1:27: a job must be a mapping, with lines of NAME: VALUE',
    ],
    [
      `stage: []\nstages: [{name: a, jobs: [${job}]}]`,
      '1:1: a plan has no "stage"; did you mean stages?',
    ],
    [`stages:\n- name: a\n  job: [${job}]`, '3:3: a stage has no "job"; did you mean jobs?'],
    [
      'stages: [{name: a, jobs: [{kind: pub, subject: b.a, sise: 1}]}]',
      '1:53: a job has no "sise"; did you mean size?',
    ],
    [
      'stages: [{name: a, jobs: [{subject: b.a}]}]',
      '1:27: a job needs a kind, for example kind: js pub async',
    ],
    [
      'stages: [{name: a, jobs: [{kind: pubb, subject: b.a}]}]',
      '1:34: kind: "pubb" is not valid; did you mean pub?',
    ],
    [
      'stages: [{name: a, jobs: [{kind: 17, subject: b.a}]}]',
      '1:34: kind: "17" is not valid; the choices are pub, sub, pubsub,',
    ],
    ['stages: [{name: a, jobs: [{kind: pub}]}]', '1:27: a job of kind pub needs a subject'],
    ['stages: [{name: a, jobs: [{kind: pub, subject: }]}]', '1:39: subject is empty'],
    [
      'stages: [{name: a, jobs: [{kind: pub, subject: b, size: big}]}]',
      '1:57: size: "big" is not a size; give',
    ],
    [
      'stages: [{name: a, jobs: [{kind: pub, subject: b, size: -1}]}]',
      '1:57: size: "-1" is not a size; give',
    ],
    [
      'stages: [{name: a, jobs: [{kind: pub, subject: b, size: [1]}]}]',
      '1:57: size must be a single value, not a list',
    ],
    [
      'stages: [{name: a, jobs: [{kind: pub, subject: b, size: {a: 1}}]}]',
      '1:57: size must be a single value, not a mapping',
    ],
    [
      'stages: [{name: a, jobs: [{kind: pub, subject: b, duration: 5}]}]',
      '1:61: duration: "5" is not a duration; give',
    ],
    ['stages: [{name: a, jobs: [{kind: pub, subject: b, clients: 0}]}]', '1:60: clients: '],
    [
      'stages: [{name: a, jobs: [{kind: pub, subject: b, create: true}]}]',
      '1:51: pub has no field create; js pub sync, ',
    ],
    [
      'stages: [{name: a, jobs: [{kind: js pub sync, subject: b, create: yes}]}]',
      '1:67: create must be true or false, not "yes"',
    ],
    [
      'stages: [{name: a, jobs: [{kind: js pub sync, subject: b, storage: disk}]}]',
      '1:68: storage: "disk" is not valid; the choices are memory and file',
    ],
    [
      `stages: [{name: a, jobs: [${job}]}, {name: a, jobs: [${job}]}]`,
      '1:63: two stages are called "a"; give one',
    ],
    [
      'stages: [{name: a, jobs: [{name: x, kind: pub, subject: b}, {name: x, kind: pub, subject: b}]}]',
      '1:68: two jobs of this stage are called "x"; give one another name',
    ],
    [
      'stages: [{name: a, jobs: [{kind: pub, subject: b, rate: 5, throughput: 6}]}]',
      '1:60: rate and throughput are the same; give one of them',
    ],
    [
      `stages: [{name: a, sweep: {size: 16}, jobs: [${job}]}]`,
      '1:34: size must be a list, for example [16, 128, 1KiB]',
    ],
    [`stages: [{name: a, sweep: {size: []}, jobs: [${job}]}]`, '1:34: size is empty'],
    [`stages: [{name: a, sweep: {size: [1, 1]}, jobs: [${job}]}]`, '1:38: size has 1 twice'],
    [
      `stages: [{name: a, sweep: {sise: [1]}, jobs: [${job}]}]`,
      '1:28: a sweep has no "sise"; did you mean size?',
    ],
    [
      `stages: [{name: a, sweep: {size: [1, x]}, jobs: [${job}]}]`,
      '1:38: size: "x" is not a size; give',
    ],
    [
      `stages: [{name: a, sweep: {batch: [1]}, jobs: [${job}]}]`,
      '1:28: no job of this stage uses the sweep parameter batch',
    ],
    [
      'stages: [{name: a, jobs: [{kind: pub, subject: b, size: 1, sweep: {size: [1]}}]}]',
      '1:68: size is both a field and in the sweep of this job; remove one',
    ],
    [
      `defaults: {batch: 1}\nstages: [{name: a, jobs: [${job}]}]`,
      '1:12: no job of this plan uses batch',
    ],
    [
      `defaults: {size: x}\nstages: [{name: a, jobs: [${job}]}]`,
      '1:18: size: "x" is not a size; give',
    ],
    [
      `stages: [{name: a, sweep: {size: [${Array.from({length: 40}, (_, i) => i)}], clients: [${Array.from({length: 40}, (_, i) => i + 1)}]}, jobs: [${job}]}]`,
      'sweeps produce 1,600 stages, but the maximum is 1,000',
    ],
    [
      `name: &a [*a]\nstages: [{name: a, jobs: [${job}]}]`,
      '1:11: not YAML: this alias contains itself',
    ],
    [
      `name: a\nname: b\nstages: [{name: a, jobs: [${job}]}]`,
      '2:1: not YAML: Map keys must be unique',
    ],
    [
      `stages: [{name: a, jobs: [${job}]}]\n---\nname: b`,
      '2:1: not YAML: there is more than one YAML document',
    ],
  ])('%s', async (text, fault) => {
    const error = await read(text).then(
      () => expect.fail('it was taken'),
      (thrown) => thrown,
    )
    expect(error).toMatchObject({exitCode: 2})
    expect(error.detail).toContain(fault)
    expect(error.detail).toMatch(/^plan\.yaml:\d+:\d+: /)
  })

  test('are all reported once, in order', async () => {
    const error = await read(`
defaults: {size: tiny}
stages:
  - name: a
    sweep: {clients: [1, 2, many]}
    jobs:
      - {kind: pub, subject: b.a}
      - {kind: pub}
`).catch((thrown) => thrown)
    expect(
      error.detail.split('\n').map((line: string) => line.split(':').slice(1, 4).join(':')),
    ).toEqual(['2:18: size', '5:29: clients', '8:9: a job of kind pub needs a subject'])
  })
})

function rendezvous(jobs: number) {
  let time = 0
  const met: [string, number][] = []
  const place = new Rendezvous(jobs, () => ++time)
  return {
    place,
    met,
    meet: (name: string) => place.meet(50).then((start) => void met.push([name, start])),
  }
}

test('jobs start each run together', async () => {
  const {met, meet} = rendezvous(2)
  const first = meet('a')
  await Promise.resolve()
  expect(met).toEqual([])
  await Promise.all([first, meet('b')])
  await Promise.all([meet('b'), meet('a')])

  expect(met).toEqual([
    ['a', 1],
    ['b', 1],
    ['b', 2],
    ['a', 2],
  ])
})

test('the start allows for the longest delay', async () => {
  const place = new Rendezvous(2, (lead) => 1000 + lead)
  expect(await Promise.all([place.meet(80), place.meet(50)])).toEqual([1080, 1080])
})

test('jobs that have left are not waited for', async () => {
  const {place, met, meet} = rendezvous(3)
  const waiting = [meet('a'), meet('b')]
  place.leave()
  await Promise.all(waiting)

  const alone = meet('a')
  place.leave()
  await alone
  expect(met).toEqual([
    ['a', 1],
    ['b', 1],
    ['a', 2],
  ])
  place.leave()
})
