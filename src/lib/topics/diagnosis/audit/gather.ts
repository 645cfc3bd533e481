// Collects the archive of `audit gather`. Servers are asked in parallel, and each of them one
// question at a time. A missing answer does not end the collection: it is recorded as a problem,
// which makes the archive incomplete.

import type {NatsConnection} from '@nats-io/nats-core'
import {forEachConcurrently} from '#core/base/concurrent.ts'
import {toJson} from '#core/base/json.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {userInfo} from '#core/connection/login/user-info.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {
  type AnswerFault,
  isFault,
  MAY_BE_TOO_LARGE,
  mayBeTooLarge,
  NO_ANSWER,
  type ServerInfo,
  type ServerResponse,
  STOPPED,
} from '#core/system-api/answer.ts'
import {
  type ArchiveFault,
  describeProblem,
  METADATA_FILE,
  type Metadata,
} from '#core/system-api/archive-format.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {requestPagesById} from '#core/system-api/requests.ts'
import {REQUEST_KINDS, type ServerQuestion} from '#core/system-api/servers.ts'
import {type ArchiveFile, withoutNames} from './archive-file.ts'
import {type GatherSettings, type Scope, selectProfiles} from './gather-settings.ts'
import {SubscriptionPages} from './subscription-pages.ts'

/** After this many questions in a row without an answer, a server is not asked any more. */
const MAX_UNANSWERED = 2

/** What the requests to all servers share. */
export type Gathering = {
  nc: NatsConnection
  archive: ArchiveFile
  settings: GatherSettings
  /** Milliseconds to wait for each answer. */
  timeout: number
  /** What is missing in the archive. */
  problems: ArchiveFault[]
  /** Other lines for the log. */
  notes: Set<string>
  reporter: Reporter
}

/**
 * Writes the answers of all servers to the archive, and adds missing answers to the problems.
 *
 * @throws CliError if the archive cannot be written
 */
export async function gather(
  gathering: Gathering,
  servers: ServerInfo[],
  signal: AbortSignal,
  progress: (done: number, all: number) => void,
): Promise<void> {
  const plans = await Promise.all(
    servers.map(async (server) => {
      const collector = new ServerCollector(gathering, server)
      const accounts = await collector.fetchAccountNames()
      return {server, steps: collector.planSteps(accounts)}
    }),
  )
  const all = plans.reduce((sum, {steps}) => sum + steps.length, 0)
  let done = 0
  const unfinished = new Set(servers)

  const finished = forEachConcurrently(plans, CONCURRENCY.tasks, async ({server, steps}) => {
    if (signal.aborted) return
    for (const step of steps) {
      await step()
      done++
      if (!signal.aborted) progress(done, all)
    }
    unfinished.delete(server)
  })

  const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve, {once: true}))
  await Promise.race([finished, aborted])
  for (const {name} of unfinished) {
    gathering.problems.push({server: name, problem: 'the gathering was interrupted'})
  }
}

/** The unit of progress: one question with all its pages, or all questions about one account. */
type Step = () => Promise<void>

/**
 * Sends the requests to one server, and writes its answers to the archive. It gives up on a server
 * that has stopped, or has left `MAX_UNANSWERED` questions in a row unanswered.
 */
class ServerCollector {
  private readonly gathering: Gathering
  private readonly server: ServerInfo
  private unansweredInARow = 0
  private hasGivenUp = false
  /** Not asked again, because the same list for one account could disconnect a leaf node too. */
  private readonly tooLargeKinds = new Set<ServerQuestion['kind']>()

  constructor(gathering: Gathering, server: ServerInfo) {
    this.gathering = gathering
    this.server = server
  }

  /** Asks for the accounts of the server. Returns none if the settings leave accounts out. */
  async fetchAccountNames(): Promise<string[]> {
    const {scope} = this.gathering.settings
    const accounts: string[] = []
    if (scope['account-endpoints'] && scope.details) {
      await this.ask({kind: 'ACCOUNTZ'}, 'accounts', async ({data}) => {
        accounts.push(...fitToModel(data.accounts, ['']))
      })
    }
    return accounts
  }

  /** The steps share the state of this object, so they have to run one after the other. */
  planSteps(accounts: string[]): Step[] {
    const {settings} = this.gathering
    const {scope} = settings
    const wantsStreams = scope.streams && scope.details
    const wantsSubscriptions = scope['server-endpoints'] && scope.details
    const questions = serverQuestions(scope).filter(
      ({kind}) => scope['server-endpoints'] || (kind === 'JSZ' && wantsStreams),
    )

    return [
      ...questions.map((question) => () => this.collect(question)),
      ...(wantsSubscriptions ? [() => this.collectSubscriptions()] : []),
      ...profileQuestions(settings).map((profile) => () => this.collectProfile(profile)),
      ...accounts.map((account) => () => this.collectAccount(account)),
    ]
  }

  private async collectAccount(account: string): Promise<void> {
    for (const question of accountQuestions(account)) await this.collect(question, account)
    await this.collectSubscriptions(account)
  }

  /** @param account for a question about an account */
  private collect(question: ServerQuestion, account?: string): Promise<void> {
    const {kind} = question
    return this.ask(question, nameArtifact(kind, account), (answer) =>
      this.writeAnswer(kind, answer, account),
    )
  }

  /** Without an account, collects the subscriptions of the whole server. */
  private async collectSubscriptions(account?: string): Promise<void> {
    const {settings, notes, reporter} = this.gathering
    const pages = new SubscriptionPages(settings.pageSize, account)
    for (let question = pages.next(); question; question = pages.next()) {
      await this.ask(question, nameArtifact('SUBSZ', account), async (answer) => {
        const isPartOfList = pages.add(answer.data)
        if (isPartOfList) await this.writeAnswer('SUBSZ', answer, account)
      })
    }
    if (pages.repeated === 0) return

    const note = `${this.server.name} repeated subscriptions on several pages, so others are missing; raise --subsz-page-size`
    if (!notes.has(note)) reporter.inform(note)
    notes.add(note)
  }

  private collectProfile({file, question}: Profile): Promise<void> {
    const {server} = this
    return this.ask(question, file, async ({data}) => {
      const {profile, error} = fitToModel(data, {profile: '', error: ''})
      if (error || !profile) {
        this.recordFault({server: server.name, problem: error || 'its answer has no profile'}, file)
      } else {
        await this.gathering.archive.addProfile(file, {server}, Buffer.from(profile, 'base64'))
      }
    })
  }

  /**
   * Passes each page of the answer to `onPage`, or records why there is none.
   *
   * @param artifact what a fault reports as missing
   */
  private async ask(
    question: ServerQuestion,
    artifact: string,
    onPage: (answer: ServerResponse) => Promise<void>,
  ): Promise<void> {
    const {server} = this
    const {nc, settings, timeout, notes} = this.gathering
    const {kind} = question
    if (this.hasGivenUp) return
    if (this.tooLargeKinds.has(kind)) {
      notes.add(`${server.name} was not asked for ${kind} again: ${MAY_BE_TOO_LARGE}`)
      return
    }

    const maxWait = kind === 'PROFILEZ' ? timeout + settings.cpuDuration : timeout
    // A server that is too old for the question yields neither a page nor a fault.
    let isSupported = false
    for await (const answer of requestPagesById(nc, server, question, maxWait)) {
      isSupported = true
      if (isFault(answer)) {
        if (mayBeTooLarge(answer)) this.tooLargeKinds.add(kind)
        this.recordFault(answer, artifact)
        return
      }
      this.unansweredInARow = 0
      await onPage(answer)
    }

    if (!isSupported) notes.add(`${server.name}, version ${server.ver}, does not support ${kind}`)
  }

  /** Records the artifact as missing or, on giving up, the whole server as `silent`. */
  private recordFault(fault: AnswerFault, artifact: string): void {
    const isUnanswered = fault.problem === NO_ANSWER || mayBeTooLarge(fault)
    this.unansweredInARow = isUnanswered ? this.unansweredInARow + 1 : 0
    this.hasGivenUp = fault.problem === STOPPED || this.unansweredInARow === MAX_UNANSWERED
    this.gathering.problems.push({...fault, ...(this.hasGivenUp ? {silent: true} : {artifact})})
  }

  private async writeAnswer(
    kind: ServerQuestion['kind'],
    answer: ServerResponse,
    account?: string,
  ): Promise<void> {
    const {archive, settings} = this.gathering
    const {scope} = settings
    const artifact = nameArtifact(kind, account)
    const text =
      artifact === ACCOUNT_INFO
        ? toJson({server: answer.server, data: answer.data.account_detail})
        : answer.text

    const about = {server: this.server, account}
    await archive.addAnswer(artifact, about, scope.details ? text : withoutNames(answer))
    if (kind === 'JSZ' && scope.details) await writeAccountsAndStreams(archive, scope, answer)
  }
}

const ACCOUNT_INFO = 'account_info'

/** An artifact is a type of answer, such as `variables`. It names the folder in the archive. */
function nameArtifact(kind: ServerQuestion['kind'], account?: string): string {
  const {file} = REQUEST_KINDS[kind]
  if (account === undefined) return file
  return kind === 'ACCOUNTZ' ? ACCOUNT_INFO : `account_${file}`
}

/**
 * Writes each account and stream to a separate file as well, where the Go client looks for them.
 */
async function writeAccountsAndStreams(
  archive: ArchiveFile,
  scope: Scope,
  {server, data}: ServerResponse,
): Promise<void> {
  for (const details of fitToModel(data.account_details, [
    {id: '', name: '', stream_detail: [{name: ''}]},
  ])) {
    const {stream_detail: streams, ...sums} = details
    const about = {server, account: details.id || details.name}
    if (scope['account-endpoints']) {
      await archive.addAnswer('account_jetstream_info', about, toJson({server, data: sums}))
    }

    for (const stream of scope.streams ? streams : []) {
      await archive.addAnswer('stream_info', {...about, stream: stream.name}, toJson(stream))
    }
  }
}

/** Questions about a server. Without details, the answers name no accounts, clients or streams. */
function serverQuestions({details, streams, consumers}: Scope): ServerQuestion[] {
  const plain: ServerQuestion[] = [
    {kind: 'VARZ'},
    {kind: 'EXPVARZ'},
    {kind: 'ROUTEZ'},
    {kind: 'GATEWAYZ'},
  ]
  if (!details) {
    return [
      ...plain,
      {kind: 'SUBSZ'},
      {kind: 'JSZ'},
      {kind: 'HEALTHZ', options: {'js-server-only': true}},
    ]
  }

  const stored = streams ? {streams: true, config: true, raft: true, consumer: consumers} : {}
  return [
    ...plain,
    {kind: 'CONNZ', options: {auth: true, subscriptions: true}},
    {kind: 'LEAFZ'},
    {kind: 'JSZ', options: {accounts: true, ...stored}},
    {kind: 'ACCOUNTZ'},
    {kind: 'HEALTHZ', options: {details: true}},
    {kind: 'IPQUEUESZ', options: {all: true}},
    {kind: 'RAFTZ'},
  ]
}

const accountQuestions = (account: string): ServerQuestion[] => [
  {kind: 'CONNZ', options: {acc: account, auth: true, subscriptions: true}},
  {kind: 'LEAFZ', options: {account}},
  {kind: 'ACCOUNTZ', options: {account}},
  {kind: 'RAFTZ', options: {account}},
  {kind: 'IPQUEUESZ', options: {all: true, filter: `[ACC:${account}]`}},
]

type Profile = {file: string; question: ServerQuestion}

function profileQuestions(settings: GatherSettings): Profile[] {
  return selectProfiles(settings).map((file) => {
    // The number in `goroutine_2` is the level of detail.
    const [name, debug = 0] = file.split('_')
    const duration = name === 'cpu' ? Math.ceil(settings.cpuDuration * 1e6) : undefined
    return {file, question: {kind: 'PROFILEZ', options: {name, debug: Number(debug), duration}}}
  })
}

/**
 * Adds a description of the collection itself.
 *
 * @param version of this program
 */
export async function addMetadata(gathering: Gathering, version: string): Promise<void> {
  const {nc, archive, problems, notes} = gathering
  const {scope} = gathering.settings
  const metadata: Metadata = {
    capture_timestamp: new Date().toISOString(),
    connected_server_name: nc.info?.server_name ?? '',
    connected_server_version: nc.info?.version ?? '',
    connect_url: `nats://${nc.getServer()}`,
    user_name: scope.details ? ((await userInfo(nc)).user ?? '') : '',
    version: `nats ${version}`,
    complete: problems.length === 0,
    problems,
    left_out: Object.keys(scope).filter((name) => !scope[name as keyof Scope]),
  }

  const log = [...notes, ...problems.map(describeProblem)]
  await archive.addNote('audit_gather_log.log', log.map((line) => `${line}\n`).join(''))
  await archive.addNote(METADATA_FILE, `${toJson(metadata, 2)}\n`)
}
