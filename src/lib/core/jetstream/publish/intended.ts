import {delay} from '#core/base/timer.ts'
import {covers} from '#core/message/subject.ts'
import {hasErrorCode, type JetStreamApi, readDomain} from '../api/api.ts'
import {getOwnDomain} from '../api/domains.ts'
import {ErrorCode} from '../api/error-codes.ts'
import type {Permissions} from '../api/permissions.ts'
import type {StreamInfo} from '../api/streams.ts'
import type {PubAck, PublishOutcome} from './outcome.ts'

/** The domain behind an API, and subjects of its streams. Each is undefined if it is not known. */
type Domain = {name?: string; subjects?: string[]}

/** What is known about the streams for similar subjects. */
type Survey = {
  intended: Domain
  /** That of the connected server. */
  local: Domain
  /** The other domains that have acknowledged messages. */
  others: Set<string>
}

/** A refusal does not name its domain, and can arrive before the local stream has stored. */
const LOCAL_ACK_MS = 250

/** Servers keep the subjects of keys within one domain. */
const KEY = /(^|\.)\$KV\./

/** Each command has its own permissions, so it looks and warns once for all its messages. */
const known = new WeakMap<Permissions, Map<string, IntendedStream>>()

/**
 * @param isInDomain whether the command has found its stream through this API, as for a bucket.
 *   Otherwise, only --js-domain says where a message belongs.
 * @returns undefined if the response of any stream counts
 */
export function getIntendedStream(
  api: JetStreamApi,
  isInDomain = false,
): IntendedStream | undefined {
  const own = isInDomain && !api.isForeign ? (getOwnDomain(api) ?? '') : undefined
  const domain = readDomain(api.prefix) ?? own
  if (domain === undefined) return undefined

  const streams = known.get(api.permissions) ?? new Map<string, IntendedStream>()
  const key = `${api.prefix} ${isInDomain}`
  const stream = streams.get(key) ?? new IntendedStream(api, domain, isInDomain)
  known.set(api.permissions, streams.set(key, stream))
  return stream
}

/**
 * A message reaches the streams of all connected domains, and the nearest one responds first. This
 * finds the response of the stream in the domain of the API. It sends requests only after an error
 * or a response from elsewhere, which can be right: for a mirror, an import or `default_js_domain`.
 */
export class IntendedStream {
  private readonly api: JetStreamApi
  private readonly isInDomain: boolean
  /** Empty for a server without a domain. */
  private domain: string
  private hasAcknowledged = false
  private readonly surveys = new Map<string, Survey | Promise<unknown>>()
  private readonly warned = new Set<string>()

  constructor(api: JetStreamApi, domain: string, isInDomain: boolean) {
    this.api = api
    this.domain = domain
    this.isInDomain = isInDomain
  }

  /**
   * Calls `settle` if one of the responses to a message counts.
   *
   * @returns a promise if it has to wait, or to look at the streams first
   */
  choose(
    subject: string,
    responses: PublishOutcome[],
    settle: (outcome: PublishOutcome) => void,
  ): Promise<void> | undefined {
    const own = KEY.test(subject) ? responses[0] : this.findOwn(responses)
    if (own) {
      settle(own)
      return undefined
    }

    const refusal = this.isLocal && responses.find(({kind}) => kind !== 'stored')
    if (refusal) {
      return delay(LOCAL_ACK_MS).then(() => {
        if (!this.findOwn(responses)) settle(refusal)
      })
    }

    const survey = this.survey(subject)
    if (survey instanceof Promise) return survey.then(() => this.choose(subject, responses, settle))

    const chosen = this.chooseOther(subject, responses, survey)
    if (chosen) settle(chosen)
    return undefined
  }

  /** Takes a response to a message that has its result already. */
  noteLate(outcome: PublishOutcome): void {
    if (this.hasAcknowledged && outcome.kind === 'stored') this.warnOfCopy(outcome.ack)
  }

  private findOwn(responses: PublishOutcome[]): PublishOutcome | undefined {
    const own = responses.find(
      (outcome) => outcome.kind === 'stored' && getDomain(outcome.ack) === this.domain,
    )
    if (own) {
      this.hasAcknowledged = true
      for (const outcome of responses) this.noteLate(outcome)
      return own
    }

    const isOnly = this.isLocal && this.domain === ''
    return responses.find((outcome) => outcome.kind !== 'stored' && (isOnly || isEmpty(outcome)))
  }

  private get isLocal(): boolean {
    return this.domain === (getOwnDomain(this.api) ?? '')
  }

  private chooseOther(subject: string, responses: PublishOutcome[], survey: Survey) {
    const {local, others} = survey
    const acks = responses.flatMap((outcome) => (outcome.kind === 'stored' ? outcome.ack : []))
    if (!this.expectsOwn(subject, survey, acks)) {
      const [ack] = acks
      if (ack && !this.isInDomain) {
        this.warnOnce(ack, `acknowledged "${subject}", but no stream in domain ${this.domain} did`)
      }
      return responses[0]
    }

    for (const ack of acks) {
      this.warnOfCopy(ack)
      others.add(getDomain(ack))
    }
    if (local.name !== undefined && local.name !== this.domain && stores(local, subject)) {
      others.add(local.name)
    }

    // An error does not name its domain, so it counts when all domains have responded.
    if (responses.length <= others.size) return undefined
    return responses.findLast(({kind}) => kind !== 'stored')
  }

  /** Whether the intended domain has a stream for the subject. */
  private expectsOwn(subject: string, {intended, local}: Survey, acks: PubAck[]): boolean {
    const hasStream = stores(intended, subject)
    if (hasStream === false) return false
    if (hasStream && intended.name !== undefined) return true

    // An import can have the prefix of a domain that does not exist.
    const own = getOwnDomain(this.api) ?? ''
    const isImported =
      stores(local, subject) === false && acks.every((ack) => getDomain(ack) === own)
    return (hasStream ?? this.isInDomain) && this.api.isForeign && !isImported
  }

  /** One for each bucket or first token, because a search for each subject would be too slow. */
  private survey(subject: string): Survey | Promise<unknown> {
    const filter = subject.replace(/^((\$O\.)?[^.]+)\..+/, '$1.>')
    const survey = this.surveys.get(filter) ?? this.readSurvey(filter)
    this.surveys.set(filter, survey)
    return survey
  }

  private async readSurvey(filter: string): Promise<void> {
    // The messages must not become overdue meanwhile.
    const api = this.api.with({timeout: this.api.timeout / 2, need: 'safetyCheck'})
    const [intended, local] = await Promise.all([
      lookAt(api, filter),
      api.isForeign ? lookAt(api.with({prefix: '$JS.API'}), filter) : {},
    ])
    this.domain = intended.name ?? this.domain
    this.surveys.set(filter, {intended, local, others: new Set()})
  }

  private warnOfCopy(ack: PubAck): void {
    if (getDomain(ack) === this.domain) return
    this.warnOnce(
      ack,
      `also stores the messages for the stream ${describePlace(this.domain)}; use different bucket names and subjects in each domain`,
    )
  }

  private warnOnce(ack: PubAck, text: string): void {
    const stream = `stream ${ack.stream} ${describePlace(getDomain(ack))}`
    if (this.warned.has(stream)) return

    this.warned.add(stream)
    this.api.reporter.warn(`${stream} ${text}`)
  }
}

const getDomain = ({domain}: PubAck): string => domain ?? ''

const describePlace = (domain: string) => (domain ? `in domain ${domain}` : 'without a domain')

/** No responders, or a part of a batch, whose commit has the acknowledgement. */
const isEmpty = (outcome: PublishOutcome): boolean =>
  outcome.kind === 'accepted' || (outcome.kind === 'unavailable' && !outcome.error)

const stores = ({subjects}: Domain, subject: string): boolean | undefined =>
  subjects?.some((pattern) => covers(pattern, subject))

async function lookAt(api: JetStreamApi, filter: string): Promise<Domain> {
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
