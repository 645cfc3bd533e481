import {examples} from '#core/flags/flags.ts'
import {CalloutCommand} from '#topics/auth/callout/command.ts'
import {loadXkeys, xkeyFlag} from '#topics/auth/callout/request.ts'
import {CALLOUT_SUBJECT} from '#topics/auth/callout/response.ts'
import {
  LoginWatcher,
  MAX_CLOSE_MS,
  REFUSAL_SUBJECT,
  RESPONSE_SUBJECT,
} from '#topics/auth/callout/watch.ts'

export default class AuthCalloutWatch extends CalloutCommand {
  readonly impact = 'reads'
  static override summary = 'Show each login through an auth callout, and why it failed'
  static override description =
    'Connect as a user that bypasses the callout, such as that of the service. Clients only get "Authorization Violation"; this shows the reason that the server publishes in the account of the callout. Passwords and tokens are never shown.'
  static override examples = examples('--context ACME')
  static override flags = {xkey: xkeyFlag}

  async run() {
    const {flags} = await this.parse(AuthCalloutWatch)
    const watcher = new LoginWatcher(await loadXkeys(flags.xkey), {
      report: (login) => this.report(login),
      reporter: this.reporter,
    })

    this.interruption.grace += MAX_CLOSE_MS
    await this.listen(
      [
        {subject: CALLOUT_SUBJECT, receive: (message) => watcher.onRequest(message)},
        {subject: RESPONSE_SUBJECT, receive: (message) => watcher.onResponse(message)},
        {subject: REFUSAL_SUBJECT, receive: (message) => watcher.onRefusal(message)},
      ],
      'Listening for logins; they only appear in the account of the callout',
    )
      .then(() => watcher.settle())
      .finally(() => watcher.close())
  }
}
