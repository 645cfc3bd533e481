import {UsageError} from '#core/base/errors.ts'
import type {Json} from '#core/base/json.ts'
import {NatsCommand} from '#core/command.ts'
import {ageFlag} from '#core/flags/age.ts'
import {Flags, textFlag, textOrNoneFlag, withDefaultsInHelp, withGroups} from '#core/flags/flags.ts'
import {readPattern} from '#core/flags/pattern.ts'
import {checkName} from '#core/jetstream/api/name.ts'
import {checkSubject} from '#core/message/subject.ts'
import {warnOfUnlikelySubjects} from '#core/message/unlikely-subject.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import {EVENT_SEVERITIES} from '#topics/events/describe.ts'
import {eventWriter} from '#topics/events/event.ts'
import {listen, readStoredEvents, selectSources} from '#topics/events/follow.ts'

/** Flags that select events by subject, and so do not work with --stream. */
const SUBJECT_FLAGS = [
  'all',
  'js-advisory',
  'js-metric',
  'srv-advisory',
  'no-srv-advisory',
  'subjects',
] as const

const GROUPS = {
  'Kinds of events': ['all', 'js-advisory', 'js-metric', 'srv-advisory', 'subjects'],
  Filtering: ['account', 'about', 'severity', 'filter'],
  'Reading stored events': ['stream', 'since', 'terminate-at-end'],
  'Showing events': ['short', 'cloudevent'],
}

export default class Events extends NatsCommand<Json> {
  readonly impact = 'reads'
  static override summary = 'Show server and JetStream events'
  static override description =
    'Server events require the system account. JetStream events are sent to the account of the stream; the system account also receives leader elections and lost quorums. Unknown events are shown unformatted.'
  static override aliases = ['event', 'e']
  static override examples = [
    'nats events',
    'nats events --all --severity warning --short',
    'nats events --js-advisory --about ORDERS',
    "nats stream add EVENTS --subjects '$JS.EVENT.ADVISORY.>' --defaults && nats events --stream EVENTS --since 8h",
  ]
  static override commonFlags = ['all', 'js-advisory', 'srv-advisory', 'about', 'short']
  static override flags = withGroups(
    GROUPS,
    withDefaultsInHelp(
      {
        all: Flags.boolean({
          char: 'a',
          summary: 'All server and JetStream events, including metrics',
        }),
        'js-advisory': Flags.boolean({summary: 'JetStream advisories'}),
        'js-metric': Flags.boolean({summary: 'JetStream metrics: acknowledgement samples'}),
        'srv-advisory': Flags.boolean({
          allowNo: true,
          summary: 'Server events: connections, authentication errors, shutdowns',
        }),
        subjects: Flags.string({
          helpValue: 'SUBJECT',
          multiple: true,
          multipleNonGreedy: true,
          summary: 'Events on this subject, for example service latencies (repeatable)',
        }),
        stream: textOrNoneFlag('STREAM', 'Events in this stream: stored ones, then new ones'),
        since: ageFlag({summary: 'With --stream: start with the events from this long ago'}),
        'terminate-at-end': Flags.boolean({
          char: 'T',
          summary: 'With --stream: stop after the last stored event',
        }),
        account: textFlag('ACCOUNT', 'Only events of this account, and those without an account'),
        about: textFlag('STREAM', 'Only events of this stream and its consumers'),
        severity: Flags.option({options: EVENT_SEVERITIES})({
          summary: 'Only events of this severity or higher',
        }),
        filter: textOrNoneFlag(
          'REGEX',
          'Only events with JSON that matches this regular expression',
        ),
        short: Flags.boolean({summary: 'Print one line per event'}),
        cloudevent: Flags.boolean({summary: 'Print events in the CloudEvents 1.0 format'}),
      },
      {'srv-advisory': 'true'},
    ),
  )
  static override contradictions = [{stream: SUBJECT_FLAGS, short: ['json', 'cloudevent']}]
  static override redundantFlags = [
    {flags: ['short'], beside: ['json', 'cloudevent'], why: '--short only shortens text'},
  ]

  /**
   * Events are printed as published; a body that is not JSON is a string. `--cloudevent` wraps each
   * one.
   */
  async run() {
    const {flags} = await this.parse(Events)
    const {stream, since, subjects = [], 'terminate-at-end': stopsAtEnd} = flags
    for (const subject of subjects) checkSubject(subject, '--subjects:', {wildcards: true})
    warnOfUnlikelySubjects(subjects, this.reporter)

    if (stream !== undefined) {
      checkName('stream', stream)
    } else if (since !== undefined || stopsAtEnd) {
      throw new UsageError(
        '--since and --terminate-at-end only work with --stream',
        'add --stream with the stream that stores the events',
      )
    }

    const prefix = (await this.settings())['js-event-prefix']?.value
    const sources = selectSources(flags, prefix)
    if (sources.length === 0) {
      throw new UsageError('no events are selected', 'add --all, --js-advisory or --subjects')
    }

    const view = {...flags, filter: readPattern('--filter', flags.filter)}

    const {interrupt, reporter} = this
    const output = new OutputStream()
    const writer = await eventWriter(output, view)
    const work =
      stream === undefined
        ? listen(await this.connect(), sources, writer, interrupt, {
            reporter,
            hasMinimalRequests: this.connections.hasMinimalRequests,
          })
        : readStoredEvents(
            await this.jetstream(),
            {stream, since, ends: stopsAtEnd},
            writer,
            interrupt,
            reporter,
          )
    await output.untilReaderExits(work)
  }
}
