// A message reaches the streams of all connected JetStream domains, so it can get several
// responses, and the nearest stream responds first. Only the response of the intended domain should
// count: the domain of the command's API. The local domain is that of the connected server.
// An acknowledgement names its domain, but an error does not. A response from another domain can
// also be the right one: for a mirror, an import or `default_js_domain`. So if the responses leave
// it open, a survey asks the intended and the local domain which subjects their streams store.
import {delay} from '#core/base/timer.ts'
import {covers} from '#core/message/subject.ts'
import {type JetStreamApi, readDomain} from '../api/api.ts'
import {hasErrorCode} from '../api/api-error.ts'
import {getOwnDomain} from '../api/domains.ts'
import {ErrorCode} from '../api/error-codes.ts'
import type {Permissions} from '../api/permissions.ts'
import type {StreamInfo} from '../api/streams.ts'
import type {PubAck, PublishOutcome} from './outcome.ts'

/**
 * The domain behind an API, and subjects of its streams. Each is undefined if it is not known. The
 * name is empty for a server without a domain.
 */
type DomainFacts = {name?: string; subjects?: string[]}

/** What is known about the streams for one subject filter, such as `orders.>`. */
type Survey = {
  intended: DomainFacts
  /** Only requested if the API may be that of another domain or account. */
  local: DomainFacts
  /** The domains besides the intended one that are known to store the messages. */
  otherDomains: Set<string>
}

/** How long an error waits for the local acknowledgement, because it may be another domain's. */
const LOCAL_ACK_MS = 250

/** Servers do not pass the subjects of bucket keys to other domains: the first response counts. */
const KEY_SUBJECT = /(^|\.)\$KV\./

/**
 * A command surveys and warns only once for all its messages. Its `Permissions` serve as the key,
 * because all APIs of one command share that object.
 */
const byCommand = new WeakMap<Permissions, Map<string, IntendedStream>>()

/**
 * @param wasFoundThroughApi whether the command has found its stream through this API, as for a
 *   bucket. Otherwise, only --js-domain says where a message belongs.
 * @returns undefined if the response of any stream counts
 */
export function getIntendedStream(
  api: JetStreamApi,
  wasFoundThroughApi = false,
): IntendedStream | undefined {
  const localDomain = wasFoundThroughApi && !api.isForeign ? (getOwnDomain(api) ?? '') : undefined
  const domain = readDomain(api.prefix) ?? localDomain
  if (domain === undefined) return undefined

  const streams = byCommand.getOrInsert(api.permissions, new Map())
  const key = `${api.prefix} ${wasFoundThroughApi}`
  return streams.getOrInsertComputed(key, () => new IntendedStream(api, domain, wasFoundThroughApi))
}

/** Chooses among the responses to a message, and warns of other streams that store it. */
export class IntendedStream {
  private readonly api: JetStreamApi
  private readonly wasFoundThroughApi: boolean
  /** It is empty for a server without a domain. A survey corrects it to the reported name. */
  private intendedDomain: string
  /** Whether the intended domain has acknowledged any message. */
  private hasIntendedAcknowledged = false
  /** By subject filter. A promise stands for a survey in progress, which then replaces it. */
  private readonly surveys = new Map<string, Survey | Promise<unknown>>()
  private readonly warnedStreams = new Set<string>()

  constructor(api: JetStreamApi, domain: string, wasFoundThroughApi: boolean) {
    this.api = api
    this.intendedDomain = domain
    this.wasFoundThroughApi = wasFoundThroughApi
  }

  /**
   * Calls `settle` if one of the responses to a message counts. To be called after each response,
   * with the same growing list. If none ever counts, the caller's timeout ends the wait.
   *
   * @returns a promise if the choice is made later, after a short wait or a survey
   */
  choose(
    subject: string,
    responses: PublishOutcome[],
    settle: (outcome: PublishOutcome) => void,
  ): Promise<void> | undefined {
    const response = KEY_SUBJECT.test(subject) ? responses[0] : this.findDecisiveResponse(responses)
    if (response) {
      settle(response)
      return undefined
    }

    const refusal = this.isIntendedLocal && responses.find(({kind}) => kind !== 'stored')
    if (refusal) {
      return delay(LOCAL_ACK_MS).then(() => {
        // If the acknowledgement has arrived meanwhile, its own call has settled the message.
        if (!this.findDecisiveResponse(responses)) settle(refusal)
      })
    }

    const survey = this.getOrStartSurvey(subject)
    if (survey instanceof Promise) return survey.then(() => this.choose(subject, responses, settle))

    const chosen = this.chooseBySurvey(subject, responses, survey)
    if (chosen) settle(chosen)
    return undefined
  }

  /** Warns of an acknowledgement from another domain, once the intended one has sent any. */
  warnIfCopy(outcome: PublishOutcome): void {
    if (this.hasIntendedAcknowledged && outcome.kind === 'stored') this.warnOfCopy(outcome.ack)
  }

  /**
   * The response that counts without a wait or a survey: the acknowledgement of the intended
   * domain, or else an error or empty response that counts wherever it comes from. The former also
   * causes warnings of the acknowledgements of other domains.
   */
  private findDecisiveResponse(responses: PublishOutcome[]): PublishOutcome | undefined {
    const acknowledgement = responses.find(
      (outcome) => outcome.kind === 'stored' && getDomain(outcome.ack) === this.intendedDomain,
    )
    if (acknowledgement) {
      this.hasIntendedAcknowledged = true
      for (const outcome of responses) this.warnIfCopy(outcome)
      return acknowledgement
    }

    // If the intended domain is the local one and has no name, every error counts.
    const acceptsAnyError = this.isIntendedLocal && this.intendedDomain === ''
    return responses.find(
      (outcome) => outcome.kind !== 'stored' && (acceptsAnyError || isEmptyResponse(outcome)),
    )
  }

  private get isIntendedLocal(): boolean {
    return this.intendedDomain === (getOwnDomain(this.api) ?? '')
  }

  /**
   * Chooses among responses of which none is an acknowledgement of the intended domain, and adds
   * their domains to the survey. Returns undefined to wait for another response.
   */
  private chooseBySurvey(subject: string, responses: PublishOutcome[], survey: Survey) {
    const {local, otherDomains} = survey
    const acks = responses.flatMap((outcome) => (outcome.kind === 'stored' ? outcome.ack : []))
    if (!this.expectsIntendedResponse(subject, survey, acks)) {
      const [ack] = acks
      if (ack && !this.wasFoundThroughApi) {
        this.warnOnce(
          ack,
          `acknowledged "${subject}", but no stream in domain ${this.intendedDomain} did`,
        )
      }
      return responses[0]
    }

    for (const ack of acks) {
      this.warnOfCopy(ack)
      otherDomains.add(getDomain(ack))
    }
    if (
      local.name !== undefined &&
      local.name !== this.intendedDomain &&
      hasStreamFor(local, subject)
    ) {
      otherDomains.add(local.name)
    }

    // With more responses than other domains, one of the errors is that of the intended domain.
    if (responses.length <= otherDomains.size) return undefined
    return responses.findLast(({kind}) => kind !== 'stored')
  }

  /** Whether the intended domain seems to have a stream for the subject. */
  private expectsIntendedResponse(
    subject: string,
    {intended, local}: Survey,
    acks: PubAck[],
  ): boolean {
    const hasStream = hasStreamFor(intended, subject)
    if (hasStream === false) return false
    if (hasStream && intended.name !== undefined) return true

    // The survey is incomplete. An import can have the prefix of a domain that does not exist. It
    // shows in acknowledgements from the local domain, where this account has no such stream.
    const localDomain = getOwnDomain(this.api) ?? ''
    const isImported =
      hasStreamFor(local, subject) === false && acks.every((ack) => getDomain(ack) === localDomain)
    const isInOtherDomain = this.api.isForeign && !isImported
    // If the streams could not be listed, the command may still have found its stream there.
    const probablyHasStream = hasStream ?? this.wasFoundThroughApi
    return probablyHasStream && isInOtherDomain
  }

  /**
   * There is one survey for each object store (`$O.FILES.>`) or first token (`orders.>`), because
   * one for each subject would be too slow.
   */
  private getOrStartSurvey(subject: string): Survey | Promise<unknown> {
    const filter = subject.replace(/^((\$O\.)?[^.]+)\..+/, '$1.>')
    return this.surveys.getOrInsertComputed(filter, () => this.readSurvey(filter))
  }

  private async readSurvey(filter: string): Promise<void> {
    // With half the timeout, the messages do not become overdue meanwhile. With this `need`,
    // --minimal-requests omits the requests.
    const api = this.api.with({timeout: this.api.timeout / 2, need: 'safetyCheck'})
    const [intended, local] = await Promise.all([
      readDomainFacts(api, filter),
      api.isForeign ? readDomainFacts(api.with({prefix: '$JS.API'}), filter) : {},
    ])
    // Acknowledgements have the name that the server reports, which can differ from the prefix.
    this.intendedDomain = intended.name ?? this.intendedDomain
    this.surveys.set(filter, {intended, local, otherDomains: new Set()})
  }

  private warnOfCopy(ack: PubAck): void {
    if (getDomain(ack) === this.intendedDomain) return
    this.warnOnce(
      ack,
      `also stores the messages for the stream ${describeDomain(this.intendedDomain)}; use different bucket names and subjects in each domain`,
    )
  }

  private warnOnce(ack: PubAck, text: string): void {
    const stream = `stream ${ack.stream} ${describeDomain(getDomain(ack))}`
    if (this.warnedStreams.has(stream)) return

    this.warnedStreams.add(stream)
    this.api.reporter.warn(`${stream} ${text}`)
  }
}

const getDomain = ({domain}: PubAck): string => domain ?? ''

const describeDomain = (domain: string) => (domain ? `in domain ${domain}` : 'without a domain')

/** No responders, or a part of a batch, whose commit has the acknowledgement. */
const isEmptyResponse = (outcome: PublishOutcome): boolean =>
  outcome.kind === 'accepted' || (outcome.kind === 'unavailable' && !outcome.error)

/** Undefined if the streams of the domain are not known. */
const hasStreamFor = ({subjects}: DomainFacts, subject: string): boolean | undefined =>
  subjects?.some((pattern) => covers(pattern, subject))

async function readDomainFacts(api: JetStreamApi, filter: string): Promise<DomainFacts> {
  const [name, subjects] = await Promise.all([
    api.request<{domain?: string}>('INFO').then(
      ({domain = ''}) => domain,
      () => undefined,
    ),
    listSubjects(api, filter),
  ])
  return {name, subjects}
}

async function listSubjects(api: JetStreamApi, subject: string): Promise<string[] | undefined> {
  try {
    const {items, missing} = await api.list<StreamInfo>('STREAM.LIST', 'streams', {subject})
    return missing.length > 0 ? undefined : items.flatMap(({config}) => config.subjects ?? [])
  } catch (error) {
    return hasErrorCode(error, ErrorCode.NotEnabledForAccount) ? [] : undefined
  }
}
