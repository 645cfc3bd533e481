import {describe, expect, test} from 'vitest'
import type {Nats, Result} from '#support/run/cli.ts'
import {hasFix} from '#support/servers/fixes.ts'
import {stopAndAnnounce} from '#support/servers/system.ts'
import {
  createStreams,
  findFaults,
  isOnTag,
  type Move,
  moveAll,
  moveEach,
  type Outcome,
  type Placed,
  type Shape,
  type Stream,
  startTaggedCluster,
} from './replicas.ts'

const STREAMS: Shape[] = [
  {retention: 'interest'},
  {retention: 'interest', publisher: 'running'},
  // An empty stream is not refused, so this one is moved where the others are not.
  {retention: 'interest', publisher: 'late'},
  {retention: 'interest', kind: 'mirror', publisher: 'running'},
  {retention: 'interest', kind: 'source', publisher: 'running'},
  {retention: 'workqueue'},
  {retention: 'workqueue', publisher: 'running'},
  {retention: 'workqueue', kind: 'source', publisher: 'running'},
  {retention: 'limits'},
  {retention: 'limits', publisher: 'running'},
  {retention: 'limits', kind: 'mirror', publisher: 'running'},
]
const BUCKET: Shape = {retention: 'limits', kind: 'bucket', publisher: 'running'}
const OBJECTS: Shape = {retention: 'limits', kind: 'object store', publisher: 'running'}
const SHAPES = [...STREAMS, BUCKET]

/** A command for one stream. */
type Row = Move & {shapes?: Shape[]; run(nats: Nats, stream: Stream): Promise<Result>}

function editLine({name, shape}: Stream, flags: string): string {
  if (shape !== BUCKET && shape !== OBJECTS) return `stream edit ${name} ${flags} --force`
  const topic = shape === BUCKET ? 'kv' : 'object'
  return `${topic} edit ${name.replace(/^\w+_/, '')} ${flags.replace('--tag', '--tags')} --force`
}

const edit = (flags: string, replicas: Move['replicas'], isDone?: Move['isDone']): Row => ({
  title: `edit ${flags}`,
  replicas,
  isDone,
  run: (nats, stream) => nats(editLine(stream, flags)),
})
const retag = (tag: string, replicas: number) => edit(`--tag ${tag}`, [replicas], isOnTag(tag))
const scale = (from: number, to: number) => edit(`--replicas ${to}`, [from, to])

const apply = (settings: object, replicas: Move['replicas'], isDone?: Move['isDone']): Row => ({
  title: `apply ${JSON.stringify(settings)}`,
  replicas,
  isDone,
  shapes: STREAMS,
  run: (nats, {name}) =>
    nats('apply -f - --yes', {stdin: JSON.stringify({streams: [{name, ...settings}]})}),
})

function leave(command: string, role: 'leader' | 'follower', replicas: number): Row {
  const peerOf = ({before: {leader, servers}}: Stream) =>
    role === 'leader' ? leader : servers.find((server) => server !== leader)!
  return {
    title: `${command} of the ${role}`,
    replicas: [replicas],
    isDone: (now, stream) => !now.servers.includes(peerOf(stream)),
    run: (nats, stream) => nats(`stream cluster ${command} ${stream.name} ${peerOf(stream)}`),
  }
}
const evacuate = 'evacuate --force --wait 0'
// With --force, it would remove even the only complete copy.
const remove = 'peer-remove --yes'

/** The move may have ended before it is cancelled. Either way, the messages must be there. */
const cancel = (tag: string, replicas: number): Row => ({
  title: `edit --tag ${tag}, then cancel-move`,
  replicas: [replicas],
  async run(nats, stream) {
    const moved = await nats(editLine(stream, `--tag ${tag}`))
    if (moved.code !== 0) return moved
    const cancelled = await nats(`stream cluster cancel-move ${stream.name} --force --wait 0`)
    if (cancelled.stderr.includes('reconfiguration not in progress')) return moved
    return {...cancelled, stderr: moved.stderr + cancelled.stderr}
  },
})

const ROWS: Record<string, Row[]> = {
  'a new placement': [
    retag('last1', 1),
    retag('last2', 2),
    {...retag('last3', 3), shapes: [...SHAPES, OBJECTS]},
    retag('middle3', 3),
    edit('--cluster C1', [3], ({config}) => config.placement?.cluster === 'C1'),
    apply({placement: {tags: ['last1']}}, [1], isOnTag('last1')),
    apply({placement: {tags: ['last2']}}, [2], isOnTag('last2')),
    cancel('last1', 1),
  ],
  'another number of replicas': [
    {...scale(1, 3), shapes: [...SHAPES, OBJECTS]},
    scale(2, 3),
    scale(2, 5),
    scale(3, 5),
    scale(3, 2),
    scale(3, 1),
    apply({num_replicas: 3}, [1, 3]),
  ],
  'a stream that leaves a server': [
    leave(evacuate, 'leader', 1),
    leave(evacuate, 'leader', 2),
    leave(evacuate, 'follower', 2),
    leave(evacuate, 'leader', 3),
    leave(evacuate, 'follower', 3),
    leave(remove, 'leader', 2),
    leave(remove, 'follower', 2),
    leave(remove, 'leader', 3),
  ],
}

/** Commands for all streams of N1. cluster.slow.test.ts removes a server with an only copy. */
const SERVER_ROWS = [
  {line: 'server cluster evacuate N1 --force', state: 'running', sizes: [1, 2, 3]},
  {line: 'server cluster peer-remove N1 --force', state: 'running', sizes: [2, 3]},
  {line: 'server cluster peer-remove N1 --force', state: 'stopped', sizes: [2, 3]},
]

const combine = (moves: (Move & Pick<Row, 'shapes'>)[]) =>
  moves.flatMap((move) => (move.shapes ?? SHAPES).map((shape): [Move, Shape] => [move, shape]))

function expectConservation(outcomes: Outcome[]): void {
  expect(outcomes.flatMap(findFaults).join('\n')).toBe('')
}

describe('each replica has all unread messages, or the command has warned', () => {
  test.each(Object.entries(ROWS))('%s', async (_, rows) => {
    const cluster = await startTaggedCluster()
    // On server 2.15.1, a mirror or source can stop copying after a cancelled move.
    const stalls = ([{title}, {kind}]: [Move, Shape]) =>
      title.endsWith('cancel-move') &&
      (kind === 'mirror' || kind === 'source') &&
      !hasFix(cluster.servers[0]!, ['2.15.4'])
    const combinations = combine(rows).filter((one) => !stalls(one))
    const streams = await createStreams(cluster, combinations)

    const run = (stream: Stream) => (stream.move as Row).run(cluster.app, stream)
    expectConservation(await moveEach(cluster, streams, run))
  })

  test.each(SERVER_ROWS)('$line of a $state server', async ({line, state, sizes}) => {
    const cluster = await startTaggedCluster()
    const isDone = ({servers}: Placed) => !servers.includes('N1')
    const moves = sizes.map(
      (size): Move => ({title: `${line} (${state})`, replicas: [size], isDone}),
    )
    const streams = await createStreams(cluster, combine(moves))
    if (state === 'stopped') await stopAndAnnounce(cluster, cluster.servers.shift()!)

    // One endangered stream refuses the evacuation of all, until the advised flags name it.
    const followAdvice = async () => {
      const result = await cluster.nats(line)
      const flags = result.code !== 0 && result.stderr.match(/--allow-delete \w+/g)
      return flags ? cluster.nats(`${line} ${flags.join(' ')}`) : result
    }
    const outcomes = await moveAll(cluster, streams, followAdvice)
    expectConservation(outcomes)
    expect(outcomes[0]!.result.code).toBe(0)
  })
})
