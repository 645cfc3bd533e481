export type Side = 'client' | 'server'

/** An operation of the protocol: the n-th one, from 1, that the client or the server sends. */
export type Step = {side: Side; number: number; line: string}

/**
 * - `cut`: the connection is closed, and the next one takes `ms`
 * - `stall`: nothing passes in either direction for `ms`
 * - `block`: nothing more passes in the direction of the step
 * - `drop`: the message is lost
 * - `late`: the message arrives after `ms`, and later ones overtake it
 * - `no-leader`: for `ms`, requests get the response of a cluster without a leader
 * - `suspend`: the client is not scheduled for `ms` when it waits next
 * - `recreate`: the stream is deleted, and created again with `ms` other messages
 */
export type Kind =
  'cut' | 'stall' | 'block' | 'drop' | 'late' | 'no-leader' | 'suspend' | 'recreate'

export type Fault = {kind: Kind; ms: number; when: 'before' | 'after'; side: Side; number: number}

/** `cut:400:before:client:3` */
export const formatFault = ({kind, ms, when, side, number}: Fault): string =>
  [kind, ms, when, side, number].join(':')

export function parseFault(text: string): Fault {
  const [kind, ms, when, side, number] = text.split(':')
  return {kind, ms: Number(ms), when, side, number: Number(number)} as Fault
}

/** Whether the server stays unavailable for good. */
export const isPermanent = ({kind, ms}: Fault): boolean =>
  ms === Infinity && (kind === 'cut' || kind === 'no-leader')

const isMessage = ({line}: Step) => /^H?(PUB|MSG) /.test(line)
const isRequest = ({line}: Step) => /^PUB \S+ \S+ \d+$|^HPUB \S+ \S+ \d+ \d+$/.test(line)

/** The messages that a stream has after `recreate`: fewer and more than before. */
const NEW_MESSAGES = [2, 9]

/**
 * Clients repeat a request every 1.5 s, so these times are spread over that interval. Steps take
 * turns with them: an operation has many numbers in the recoveries from different first faults.
 */
const RECONNECT_MS = [1300, 1550, 1800, 2050, 2300, 2550]

function at({side, number}: Step) {
  return (kind: Kind, when: Fault['when'], times = [0]): Fault[] =>
    times.map((ms) => ({kind, ms, when, side, number}))
}

/** Every fault that can happen at a step. */
export function listFaults(step: Step): Fault[] {
  const fault = at(step)
  const faults = (['before', 'after'] as const).flatMap((when) => [
    ...fault('cut', when, [0, 1400, 7000, Infinity]),
    ...fault('stall', when, [2000, Infinity]),
    ...fault('block', when),
  ])

  faults.push(...fault('suspend', 'after', [6000]))
  if (isMessage(step)) {
    faults.push(...fault('drop', 'before'))
    faults.push(...fault('late', 'before', [1600, 6000]))
    faults.push(...fault('recreate', 'before', NEW_MESSAGES))
  }
  if (isRequest(step)) faults.push(...fault('no-leader', 'before', [0, 2000, 12_000, Infinity]))
  if (isMessage(step) && step.side === 'server') faults.push(...fault('no-leader', 'before'))
  return faults
}

/** Whether the fault can happen at this step. The steps of two runs can differ. */
export const isPossible = ({kind}: Fault, step: Step): boolean =>
  isMessage(step) || !['drop', 'late', 'no-leader'].includes(kind)

/** Whether a second fault is tried in the recovery from this one. */
export const beginsPair = ({kind, ms, when}: Fault): boolean =>
  when === 'before' && ms === 0 && ['cut', 'drop', 'no-leader'].includes(kind)

/** The faults that are tried at a step of a recovery. */
export function listSecondFaults(step: Step): Fault[] {
  const fault = at(step)
  if (!isMessage(step)) return fault('cut', 'after')

  return [
    ...fault('cut', 'before', [0, RECONNECT_MS[step.number % RECONNECT_MS.length]!]),
    ...fault('drop', 'before'),
    ...fault('late', 'before', [1600]),
    ...fault('no-leader', 'before'),
    ...fault('suspend', 'after', [6000]),
    ...fault('recreate', 'before', NEW_MESSAGES),
  ]
}
