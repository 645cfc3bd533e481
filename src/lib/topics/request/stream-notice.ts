import type {Message} from '#core/message/headers.ts'
import type {Reporter} from '#core/output/reporter.ts'

/** The beginning of a stream's answer to a message, as all server versions write it. */
const ACKNOWLEDGEMENT =
  /^\{("error":\{.*\},)?"stream":"([^"]+)", ?("domain":"[^"]*", ?)?"seq": ?\d+(\}$|, ?"(duplicate|domain|val|batch)")/
const MAX_ACKNOWLEDGEMENT_SIZE = 1024

/**
 * If a stream stores the subject of a request, its acknowledgement usually arrives before the reply
 * of a service, and is taken for the only reply. This notice explains that once.
 */
export class StreamNotice {
  private readonly reporter: Reporter
  private wasShown = false

  constructor(reporter: Reporter) {
    this.reporter = reporter
  }

  showIfFromStream({data}: Message): void {
    if (this.wasShown || data.length > MAX_ACKNOWLEDGEMENT_SIZE) return
    const [, error, stream] = ACKNOWLEDGEMENT.exec(Buffer.from(data).toString()) ?? []
    if (!stream) return

    const what = error ? 'a refusal by' : 'the acknowledgement of'
    this.reporter.notice(
      `The reply is ${what} stream ${stream}, which stores this subject; \`nats request --replies 2\` also waits for a service`,
    )
    this.wasShown = true
  }
}
