import {hostname} from 'node:os'
import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {NatsCommand} from '#core/command.ts'
import {examples, textFlag} from '#core/flags/flags.ts'
import {checkSubject} from '#core/message/subject.ts'
import {limitFlags} from '#topics/bench/plan/flags.ts'
import type {AgentEvent} from '#topics/bench/run/agent/agent.ts'

export default class BenchAgent extends NatsCommand<AgentEvent> {
  readonly impact = 'writes'
  static override summary = 'Run benchmark clients for another machine'
  static override description =
    'An agent is a service that `nats bench … --agents` finds. It runs the clients of benchmarks over its own connections, which --context, --server and so on select. Everybody who can reach it can use that login within --subjects. It accepts one coordinator at a time, and runs until interrupted.'
  static override examples = examples(
    '& nats bench pub bench.orders --msgs 10k --agents 1; kill -INT $!',
    '--context prod --control-context local --max-clients 50 --max-rate 100k --subjects "load.>"',
  )
  static override flags = {
    'control-context': textFlag('NAME', 'Context for the control connection to the coordinator'),
    name: textFlag('HOST', 'Name for --agents (default the host name)'),
    ...limitFlags,
  }

  /**
   * `event` is `joined` or `left` for the agent. For a benchmark it is `job` if the agent accepts
   * it, otherwise `refused`, and at the end `done`, or `ended` if it was stopped early.
   */
  async run() {
    const {flags} = await this.parse(BenchAgent)
    const {name: host = hostname(), subjects, 'control-context': context} = flags
    if (/,|^\s|\s$/.test(host) || /^\d+$/.test(host)) {
      throw new UsageError(
        `--name: ${quote(host)} must not be a number or contain a comma, because --agents could not select it`,
      )
    }

    for (const pattern of subjects ?? []) checkSubject(pattern, '--subjects', {wildcards: true})
    const {Agent} = await import('#topics/bench/run/agent/agent.ts')
    const {DEFAULT_ACCESS} = await import('#topics/bench/run/agent/limits.ts')
    const access = subjects ? {subjects} : DEFAULT_ACCESS
    const settings = await this.settings()
    const control = await (context === undefined
      ? this.connect()
      : this.connections.open(await this.settings(context)))
    const {version} = this.config
    const {interrupt} = this

    const agent = new Agent({
      control,
      settings,
      host,
      version,
      reporter: this.reporter,
      limits: {clients: flags['max-clients'], rate: flags['max-rate'], ...access},
      log: (event, text, facts) => {
        this.notice(text)
        this.emit({event, time: new Date().toISOString(), ...facts})
      },
    })
    await control.flush()
    this.notice(`Agent ${host} (${agent.id}) is ready for nats bench --agents; press ^C to stop`)
    this.emit({event: 'joined', time: new Date().toISOString(), host, id: agent.id})

    if (!interrupt.aborted) {
      await new Promise((resolve) => interrupt.addEventListener('abort', resolve, {once: true}))
    }

    await agent.leave()
    this.notice(`Agent ${host} has left`)
    this.emit({event: 'left', time: new Date().toISOString()})
  }
}
