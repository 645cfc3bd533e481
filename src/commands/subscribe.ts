import {followsGoClient} from '#core/base/compat.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples} from '#core/flags/flags.ts'
import {warnOfUnlikelySubjects} from '#core/message/unlikely-subject.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {COMMAND_HELP} from '#topics/subscribe/command-flags.ts'
import {openPipeline} from '#topics/subscribe/delivery.ts'
import {
  checkSubscribeFlags,
  contradictions,
  listIgnoredSubjects,
  readsStream,
  subscribeFlags,
} from '#topics/subscribe/flags.ts'
import type {SubscribeEnvironment} from '#topics/subscribe/host.ts'
import {explainTimeout} from '#topics/subscribe/limits.ts'
import {receiveFromStream, receiveFromSubjects} from '#topics/subscribe/receive.ts'
import {redundantFlags} from '#topics/subscribe/redundant.ts'
import type {MessageLine} from '#topics/subscribe/writers.ts'

export default class Subscribe extends NatsCommand<MessageLine> {
  readonly impact = 'reads'
  override readonly impactOfFlags = {durable: 'deletes', ack: 'deletes', queue: 'writes'} as const
  static override summary = 'Subscribe to subjects, or read a stream'
  static override description =
    `With --stream or a starting point (--all, --last, --since, …) it reads a stream: the given one, or the one that stores the subjects. Messages arrive in order and without duplicates, even if a server restarts, followed by new ones.

--backup stores the messages for \`nats stream cat\` and \`nats backup restore stream\`. Messages of a stream keep their sequences and times; others are numbered from 1, in a stream named CAPTURE.

--expect fails if no message arrives for --wait, by default for --timeout. --trigger gets the server and context of this command in its environment, and its output goes to stderr. --wait begins when it has ended; if it fails, so does this command.

${COMMAND_HELP}`
  static override aliases = ['sub']
  static override examples = examples(
    '"orders.>"',
    'orders.eu orders.us --queue workers --count 10',
    '"orders.>" --json | jq .subject',
    '"orders.>" --since 1h --terminate-at-end',
    '--stream ORDERS --terminate-at-end --backup capture',
    '--stream ORDERS --durable DISPATCH --ack --count 10',
    'orders.new --expect 1 --wait 5s --trigger "nats pub orders.new hello"',
    '--stream ORDERS --durable DISPATCH --command ./dispatch.sh',
  )
  static override args = {
    subjects: Args.string({
      multiple: true,
      description: 'Subjects to subscribe to; * and > are wildcards',
    }),
  }
  static override commonFlags = ['queue', 'count', 'raw', 'stream', 'since', 'all', 'json']
  static override flags = subscribeFlags
  static override contradictions = contradictions
  static override redundantFlags = redundantFlags

  /**
   * `--headers-only` omits the body, `--subjects-only` also the headers. Reports and the result of
   * `--backup` are a single object.
   */
  async run() {
    const {args, flags} = await this.parse(Subscribe)
    const {subjects = []} = args
    // Except for a stream, the Go client prints only these records, and scripts merge stderr into them.
    const isQuiet = flags.dump === '-' && followsGoClient() && !readsStream(flags)
    const host = this.createHost(isQuiet ? this.reporter.withoutOptional() : this.reporter)
    checkSubscribeFlags(subjects, flags)
    warnOfUnlikelySubjects([...subjects, ...listIgnoredSubjects(flags)], this.reporter)
    explainTimeout(this.globals.timeout, flags, host.reporter)

    const pipeline = await openPipeline(host, subjects, flags)
    const receiving = readsStream(flags)
      ? receiveFromStream(host, subjects, flags, pipeline)
      : receiveFromSubjects(host, subjects, flags, pipeline)
    return pipeline.finish(receiving)
  }

  private createHost(reporter: Reporter): SubscribeEnvironment {
    return {
      connections: this.connections,
      jetstream: () => this.jetstream(),
      codecs: this.codecs,
      interrupt: this.interrupt,
      interruption: this.interruption,
      reporter,
    }
  }
}
