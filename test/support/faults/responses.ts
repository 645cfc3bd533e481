/** Requests that a server may leave without a response, and one that tests send to get none. */
const UNANSWERED = /^\$JS\.(API\.CONSUMER\.MSG\.NEXT\.|ACK\.|API\.UNANSWERED$)/

/** `id` is that of the subscription for `reply`. */
export type Request = {subject: string; reply: string; id: string}

/**
 * What a server has yet to send on one connection: INFO, PONG or a message on a reply subject. That
 * takes real time, so a simulated clock waits for it.
 */
export class Responses {
  /** The ID of each subscription, by its subject. */
  private readonly subscriptions = new Map<string, string>()
  private readonly due = ['INFO']

  get areDue(): boolean {
    return this.due.length > 0
  }

  /** Notes an operation of the client, whether or not it reaches the server. */
  noteSent(line: string): void {
    if (!line.startsWith('SUB ')) return
    const words = line.split(' ')
    this.subscriptions.set(words[1]!, words.at(-1)!)
  }

  /** Notes an operation of the client that reaches the server. */
  noteForwarded(line: string): void {
    if (line === 'PING') this.due.push('PONG')
    if (line.startsWith('UNSUB ')) this.unsubscribe(line.split(' ')[1]!)

    const request = this.readRequest(line)
    if (request && !UNANSWERED.test(request.subject)) this.due.push(request.reply)
  }

  /** Notes an operation of the server, and returns whether it was due. */
  noteReceived(line: string): boolean {
    const [name = '', subject = ''] = line.split(' ')
    const index = this.due.indexOf(name.endsWith('MSG') ? subject : name)
    if (index >= 0) this.due.splice(index, 1)
    return index >= 0
  }

  /** Undefined unless the client listens on the reply subject. */
  readRequest(line: string): Request | undefined {
    const [name, subject = '', reply = '', ...sizes] = line.split(' ')
    const hasReply = sizes.length === {PUB: 1, HPUB: 2}[name as 'PUB']
    const id = hasReply ? this.findSubscription(reply) : undefined
    return id === undefined ? undefined : {subject, reply, id}
  }

  private unsubscribe(id: string): void {
    for (const reply of this.due.splice(0)) {
      if (this.findSubscription(reply) !== id) this.due.push(reply)
    }
    for (const [subject, other] of this.subscriptions) {
      if (other === id) this.subscriptions.delete(subject)
    }
  }

  private findSubscription(subject: string): string | undefined {
    const {subscriptions} = this
    return subscriptions.get(subject) ?? subscriptions.get(subject.replace(/[^.]+$/, '*'))
  }
}
