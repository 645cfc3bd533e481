import {type Client, until} from '#support/servers/client.ts'

type Stored = {seq: number; time: string; data?: string}

/** The streams of an account with their messages. */
export type Snapshot = Map<string, {messages: Stored[]; lastSequence: number; settings: unknown}>

export async function takeSnapshot(client: Client): Promise<Snapshot> {
  const {streams} = await client.api('STREAM.LIST')
  const read = async ({
    config,
    state,
  }: {
    config: {name: string}
    state: {first_seq: number; last_seq: number}
  }) => {
    const sequences = Array.from({length: state.last_seq}, (_, i) => i + 1).filter(
      (seq) => seq >= state.first_seq,
    )
    const messages = await Promise.all(sequences.map((seq) => getMessage(client, config.name, seq)))
    const settings = {config, consumers: await readDurables(client, config.name)}
    return [
      config.name,
      {messages: messages.flat(), lastSequence: state.last_seq, settings},
    ] as const
  }
  return new Map(await Promise.all((streams ?? []).map(read)))
}

async function getMessage({api}: Client, stream: string, seq: number): Promise<Stored[]> {
  try {
    return [(await api(`STREAM.MSG.GET.${stream}`, {seq})).message]
  } catch (error) {
    if (/no message found/.test((error as Error).message)) return []
    throw error
  }
}

async function readDurables({api}: Client, stream: string) {
  const {consumers} = await api(`CONSUMER.LIST.${stream}`)
  return (consumers as {config: {durable_name?: string}; delivered: {consumer_seq: number}}[])
    .filter(({config}) => config.durable_name)
    .map(({config, delivered}) => ({config, deliveries: delivered.consumer_seq}))
}

/**
 * Waits for what servers do after their response: copy from new sources, and remove temporary
 * consumers.
 */
export async function settle({api}: Client): Promise<void> {
  await until(async () => {
    const {streams} = await api('STREAM.LIST')
    for (const {config, state, mirror, sources = []} of streams ?? []) {
      const isCopying = [mirror ?? [], sources]
        .flat()
        .some(({active, lag}) => active < 0 || lag > 0)
      if (isCopying && config.discard !== 'new') return false
      if (config.max_age > 0 && config.max_age < 1e9 && Date.parse(state.first_ts) > 0) return false

      const {consumers} = await api(`CONSUMER.LIST.${config.name}`)
      if (consumers.some(({config}: {config: {durable_name?: string}}) => !config.durable_name)) {
        return false
      }
    }
    return true
  })
}

/** A server deletes some messages only when a consumer gets a new leader. */
export async function changeLeaders({api}: Client): Promise<void> {
  const readGroup = async () =>
    (await api('CONSUMER.INFO.ORDERS.DISPATCH').catch(() => {}))?.cluster
  const before = await readGroup()
  if (!before?.replicas?.length) return

  await api('CONSUMER.LEADER.STEPDOWN.ORDERS.DISPATCH')
  await until(async () => {
    const {leader, leader_since: since} = (await readGroup()) ?? {}
    return Boolean(leader) && since !== before.leader_since
  })
}

/** What a stream has lost, and how many messages it has received. */
export type Difference = {stream: string; lost: Stored[]; received: number}

export function compare(before: Snapshot, after: Snapshot): Difference[] {
  return [...before].map(([stream, {messages, lastSequence}]) => {
    const now = after.get(stream)
    const isKept = ({seq, time}: Stored) =>
      now?.messages.some((other) => other.seq === seq && other.time === time)
    const received = Math.max(0, (now?.lastSequence ?? 0) - lastSequence)
    return {stream, lost: messages.filter((message) => !isKept(message)), received}
  })
}

/** The number of messages that some output announces or reports as deleted. */
export function countAnnounced(output: string): number {
  // The same report can be on stdout and on stderr.
  const lines = new Set(
    output.split('\n').map((line) => line.replace(/^(\d\d:\d\d:\d\d )?(\[.*?\] )?/, '')),
  )
  let count = 0

  for (const line of lines) {
    if (!/delet|purg|remov|replac|only copy/i.test(line)) continue

    const [, most] = /at most (\d+)/.exec(line) ?? []
    const counted = [
      ...line.matchAll(/(\d+) (earlier |older )?(message|revision|dead letter|original|marker)/g),
    ]
    count += most ? Number(most) : counted.reduce((sum, [, number]) => sum + Number(number), 0)
    if (/^Deleted (message \d+|key) /.test(line)) count += 1

    // An object has one message with its metadata, and one chunk.
    if (/^(Removed|Replaced) FILES > /.test(line)) count += 2
    count += 2 * Number(/^Deleted (\d+) objects? /.exec(line)?.[1] ?? 0)
  }

  return count
}
