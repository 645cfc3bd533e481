import {delay} from '#core/base/timer.ts'
import {
  type AnswerFault,
  mayBeTooLarge,
  NO_ANSWER,
  type ServerResponse,
} from '#core/system-api/answer.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import type {Servers} from '#core/system-api/servers.ts'
import {groupReplicas, type History, type Sample} from './replica-comparison.ts'
import {ALL_REPLICAS, type ReplicaReport} from './replicas.ts'

/** Before each further sample. Most differences end at once, but a busy replica gets 3 seconds. */
const PAUSES_MS = [100, 200, 400, 800, 1500]

const META = {leader: '', cluster_size: 0, replicas: [{name: ''}]}

type Options = {
  /** Returns the replicas to compare. */
  read: (answer: ServerResponse) => ReplicaReport[]
  /** The number of servers. */
  expected?: number
  /** @param answered the names of the servers */
  needsAnotherSample: (sample: Sample, answered: Set<string>) => boolean
}

/** Reads the replicas from all servers, and again for some seconds while they differ. */
export async function sampleReplicas(
  servers: Servers,
  {read, expected, needsAnotherSample}: Options,
) {
  const {samples, answered, faults, unchecked, absentMembers} = await readSamples(
    servers,
    read,
    expected,
  )
  const histories = new Map<string, History>([...samples].map(([key, sample]) => [key, [sample]]))
  let laterFaults: AnswerFault[] = []

  for (const pause of PAUSES_MS) {
    const suspects = [...histories].filter(([, [newest]]) => needsAnotherSample(newest, answered))
    if (suspects.length === 0 || faults.some(mayBeTooLarge)) break

    await delay(pause)
    // Servers that did not answer the first request are not waited for.
    const later = await readSamples(servers, read, answered.size)
    // An incomplete sample does not show which streams and consumers were deleted.
    if (later.faults.length > 0 && faults.length === 0) laterFaults = later.faults
    if (laterFaults.length > 0 || [...answered].some((name) => !later.answered.has(name))) break

    for (const [key, history] of suspects) {
      const sample = later.samples.get(key)
      if (sample) history.unshift(sample)
      else histories.delete(key)
    }
  }

  return {
    histories: [...histories.values()],
    answered,
    faults,
    laterFaults,
    unchecked,
    absentMembers,
  }
}

async function readSamples(servers: Servers, read: Options['read'], expect?: number) {
  const answered = new Set<string>()
  const reports: ReplicaReport[][] = []
  let leaderless = fitToModel({}, META)
  const outcome = await servers.ask({kind: 'JSZ', options: ALL_REPLICAS, expect}, (answer) => {
    answered.add(answer.server.name)
    reports.push(read(answer))
    const meta = fitToModel(answer.data.meta_cluster, META)
    if (!meta.leader && meta.cluster_size > 0) leaderless = meta
  })

  // A server that has started without its cluster reports itself as the only replica.
  const names = leaderless.replicas
    .map(({name}) => name.replace(/^Server name unknown.*peerID: (\w+)\)$/, 'peer $1'))
    .filter((name) => !answered.has(name))
  const length = Math.max(names.length, leaderless.cluster_size - answered.size)
  const absentMembers = Array.from({length}, (_, i) => ({server: names[i], problem: NO_ANSWER}))
  return {...outcome, answered, absentMembers, samples: groupReplicas(reports.flat())}
}
