/**
 * The unanswered messages of a run, in a ring of typed arrays: an object for each would be slow.
 *
 * The index of a message counts from 0 in each run, and selects its slot in the ring. Each slot has
 * a reply number, which is the end of the reply subject. A slot gets a new number whenever an
 * answer to its previous message could still arrive, so that such an answer matches no message.
 */
export class InFlightMessages {
  /** No message before this index is in flight any more. */
  oldest = 0
  /** The next message to send. */
  next = 0
  /** The number of unanswered messages. */
  waiting = 0
  private readonly reusesNumbers: boolean
  /** The capacity minus 1. These bits of an index or reply number are its slot. */
  private readonly mask: number
  private readonly replyNumbers: Float64Array
  /** When the latency of a message started; 0 for a free slot. */
  private readonly latencyStarts: Float64Array
  private readonly firstSendTimes: Float64Array
  private readonly lastSendTimes: Float64Array

  /**
   * @param window the maximum number of unanswered messages
   * @param reusesNumbers whether reply numbers are used again, because no message has two answers
   */
  constructor(window: number, reusesNumbers = false) {
    // Spare slots let newer messages go on while an old one is unanswered. But each slot needs a
    // reply subject, and the purpose of reusing numbers is to have few of those.
    const capacity = 2 ** Math.ceil(Math.log2(reusesNumbers ? window : 2 * window))
    this.reusesNumbers = reusesNumbers
    this.mask = capacity - 1
    this.replyNumbers = Float64Array.from({length: capacity}, (_, i) => i)
    this.latencyStarts = new Float64Array(capacity)
    this.firstSendTimes = new Float64Array(capacity)
    this.lastSendTimes = new Float64Array(capacity)
  }

  /** Starts a new run, which ignores answers to the previous one. */
  reset(): void {
    for (let index = this.oldest; index < this.next; index++) {
      if (this.has(index)) this.remove(index, false)
    }
    this.oldest = this.next = 0
  }

  /** How many messages can be added. The ring is full when it reaches the oldest one again. */
  get freeSlots(): number {
    return this.oldest + this.mask + 1 - this.next
  }

  has(index: number): boolean {
    return index >= this.oldest && index < this.next && this.latencyStarts[index & this.mask] !== 0
  }

  /** Adds the message with the index `next`, which is sent `now`. */
  add(latencyStart: number, now: number): void {
    const slot = this.next++ & this.mask
    this.latencyStarts[slot] = latencyStart
    this.firstSendTimes[slot] = this.lastSendTimes[slot] = now
    this.waiting++
  }

  getReplyNumber(index: number): number {
    return this.replyNumbers[index & this.mask]!
  }

  /** The index of the unanswered message with this reply number, if there is one. */
  findByReplyNumber(number: number): number | undefined {
    const index = this.oldest + ((number - this.oldest) & this.mask)
    return this.has(index) && this.getReplyNumber(index) === number ? index : undefined
  }

  getLatencyStart(index: number): number {
    return this.latencyStarts[index & this.mask]!
  }

  firstSent(index: number): number {
    return this.firstSendTimes[index & this.mask]!
  }

  lastSent(index: number): number {
    return this.lastSendTimes[index & this.mask]!
  }

  setLastSent(index: number, time: number): void {
    this.lastSendTimes[index & this.mask] = time
  }

  remove(index: number, isAnswered = true): void {
    const slot = index & this.mask
    // A message that was sent more than once can get more than one answer.
    const isReusable =
      this.reusesNumbers && isAnswered && this.firstSendTimes[slot] === this.lastSendTimes[slot]
    if (!isReusable) this.replyNumbers[slot]! += this.mask + 1
    this.latencyStarts[slot] = 0
    this.waiting--
  }

  /** Moves `oldest` past the answered messages, which frees their slots. */
  skipAnswered(): void {
    while (this.oldest < this.next && this.latencyStarts[this.oldest & this.mask] === 0) {
      this.oldest++
    }
  }
}
