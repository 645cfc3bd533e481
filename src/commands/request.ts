import {followsGoClient, type GoCompatibility} from '#core/base/compat.ts'
import {
  Args,
  countFlag,
  durationFlag,
  Flags,
  mayBeEmpty,
  withDefaultsInHelp,
  withGroups,
} from '#core/flags/flags.ts'
import {throwWithStreamHint} from '#topics/publish/no-responders.ts'
import {RequestCommand, requestFlags, requestGroups} from '#topics/request/command.ts'

/** Default of --reply-timeout if several replies are expected. */
const NEXT_REPLY_MS = 300

export default class Request extends RequestCommand {
  readonly impact = 'writes'
  static override summary = 'Send a request and wait for replies'
  static override aliases = ['req']
  static override description =
    `The body is the argument, or stdin, with the templates of \`nats publish\`. --timeout limits the wait for all replies together.

The exit code is 7 without responders, 6 without a reply within --timeout, and 9 if there are fewer replies than --replies. With --count or --send-on newline the remaining requests are still sent, and the exit code is 9.`
  static override examples = [
    'nats request weather.london now',
    'nats request services.ping "" --replies 0 --timeout 1s',
    'cat order.json | nats request orders.new --raw | jq .id',
    `nats request weather.london map --format '{{Body}}' > map.png`,
    'nats request orders.list "" --translate "jq -C ."',
  ]
  static override args = {
    subject: Args.string({description: 'Subject to send the request to', required: true}),
    body: Args.string({...mayBeEmpty, description: 'Body of the request; stdin if omitted or -'}),
  }
  static override commonFlags = ['header', 'count', 'raw', 'replies', 'json']
  static override flags = withGroups(
    requestGroups,
    withDefaultsInHelp(
      {
        ...requestFlags,
        replies: countFlag({summary: 'Number of replies to wait for; 0 for all within --timeout'}),
        'reply-timeout': durationFlag({
          summary: 'Maximum wait for another reply, if several are expected',
        }),
        'wait-for-empty': Flags.boolean({summary: 'Wait for replies until one is empty'}),
        wait: Flags.boolean({
          char: 'w',
          allowNo: true,
          default: true,
          hidden: true,
          summary: 'Wait for replies',
        }),
      },
      {replies: '1', 'reply-timeout': '300ms'},
    ),
  )
  // With NATS_COMPAT=go, the exit code is 0 also if replies are missing.
  static override goClient: GoCompatibility = {successes: ['no reply']}

  /** `rtt` is the time until the reply. */
  async run() {
    const {args, flags} = await this.parse(Request)
    const requests = await this.prepareRequests(args.subject, args.body, flags)
    const untilEmpty = flags['wait-for-empty'] ?? false
    const replies = flags.replies ?? (untilEmpty ? 0 : 1)
    const expectsSeveral = replies > 1 || untilEmpty
    const {timeout} = await this.settings()

    await this.exchange(requests, {
      replies,
      untilEmpty,
      timeout: timeout.value,
      wait: flags.wait,
      // The longest wait between two replies.
      gap: flags['reply-timeout'] ?? (expectsSeveral ? NEXT_REPLY_MS : undefined),
      waitsLikeGoClient: expectsSeveral && followsGoClient(),
    }).catch((error) => throwWithStreamHint(error, args.subject, () => this.jetstream()))
  }
}
