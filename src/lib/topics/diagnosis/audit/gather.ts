import type {NatsConnection} from '@nats-io/nats-core'
import {forEachConcurrently} from '#core/base/concurrent.ts'
import {toJson} from '#core/base/json.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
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
import {userInfo} from '#core/system-api/user-info.ts'
import {type ArchiveFile, withoutNames} from './archive-file.ts'
import {type GatherSettings, type Scope, selectProfiles} from './gather-settings.ts'
import {SubscriptionPages} from './subscription-pages.ts'

const MAX_UNANSWERED = 2

export type Gathering = {
  nc: NatsConnection
  archive: ArchiveFile
  settings: GatherSettings
  /** Milliseconds to wait for each answer. */
  timeout: number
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
  const requests = await Promise.all(
    servers.map(async (server) => ({server, steps: await planSteps(gathering, server)})),
  )
  const all = requests.reduce((sum, {steps}) => sum + steps.length, 0)
  let done = 0
  const unfinished = new Set(servers)

  const finished = forEachConcurrently(requests, CONCURRENCY.tasks, async ({server, steps}) => {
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

/**
 * Returns all requests to a server. Each step asks one question, or all questions about one
 * account.
 */
async function planSteps(
  {nc, archive, settings, timeout, problems, notes, reporter}: Gathering,
  server: ServerInfo,
) {
  const {scope, pageSize, cpuDuration} = settings
  let unanswered = 0
  let isOver = false
  /** The same list for one account could disconnect a leaf node again. */
  const tooLarge = new Set<ServerQuestion['kind']>()

  const miss = (fault: AnswerFault, artifact: string) => {
    unanswered = fault.problem === NO_ANSWER || mayBeTooLarge(fault) ? unanswered + 1 : 0
    isOver = fault.problem === STOPPED || unanswered === MAX_UNANSWERED
    problems.push({...fault, ...(isOver ? {silent: true} : {artifact})})
  }

  const ask = async (
    question: ServerQuestion,
    artifact: string,
    take: (answer: ServerResponse) => Promise<unknown>,
  ) => {
    if (isOver) return
    if (tooLarge.has(question.kind)) {
      notes.add(`${server.name} was not asked for ${question.kind} again: ${MAY_BE_TOO_LARGE}`)
      return
    }

    const maxWait = question.kind === 'PROFILEZ' ? timeout + cpuDuration : timeout
    let isKnown = false
    for await (const answer of requestPagesById(nc, server, question, maxWait)) {
      isKnown = true
      if (isFault(answer)) {
        if (mayBeTooLarge(answer)) tooLarge.add(question.kind)
        return miss(answer, artifact)
      }
      unanswered = 0
      await take(answer)
    }

    if (!isKnown) {
      notes.add(`${server.name}, version ${server.ver}, does not support ${question.kind}`)
    }
  }

  /**
   * @param account for a question about an account
   * @param isWanted whether to write an answer to the archive
   */
  const keep = (
    question: ServerQuestion,
    account?: string,
    isWanted = (_answer: ServerResponse) => true,
  ) => {
    const {kind} = question
    const isInfo = kind === 'ACCOUNTZ' && account !== undefined
    const file = isInfo
      ? 'account_info'
      : `${account === undefined ? '' : 'account_'}${REQUEST_KINDS[kind].file}`

    return ask(question, file, async (answer) => {
      if (!isWanted(answer)) return

      const {data, text} = answer
      const content = isInfo ? toJson({server: answer.server, data: data.account_detail}) : text
      await archive.addAnswer(
        file,
        {server, account},
        scope.details ? content : withoutNames(answer),
      )
      if (kind === 'JSZ' && scope.details) await keepJetStream(archive, scope, answer)
    })
  }

  const keepSubscriptions = async (account?: string) => {
    const pages = new SubscriptionPages(pageSize, account)
    for (let question = pages.next(); question; question = pages.next()) {
      await keep(question, account, ({data}) => pages.add(data))
    }
    if (pages.repeated === 0) return

    const note = `${server.name} repeated subscriptions on several pages, so others are missing; raise --subsz-page-size`
    if (!notes.has(note)) reporter.inform(note)
    notes.add(note)
  }

  const keepProfile = ({file, question}: Profile) =>
    ask(question, file, async ({data}) => {
      const {profile, error} = fitToModel(data, {profile: '', error: ''})
      if (error || !profile) {
        miss({server: server.name, problem: error || 'its answer has no profile'}, file)
      } else {
        await archive.addProfile(file, {server}, Buffer.from(profile, 'base64'))
      }
    })

  const wantsStreams = scope.streams && scope.details
  const questions = serverQuestions(scope).filter(
    ({kind}) => scope['server-endpoints'] || (kind === 'JSZ' && wantsStreams),
  )
  const profiles = profileQuestions(settings)

  const accounts: string[] = []
  if (scope['account-endpoints'] && scope.details) {
    await ask({kind: 'ACCOUNTZ'}, 'accounts', async ({data}) =>
      accounts.push(...fitToModel(data.accounts, [''])),
    )
  }

  return [
    ...questions.map((question) => () => keep(question)),
    ...(scope['server-endpoints'] && scope.details ? [() => keepSubscriptions()] : []),
    ...profiles.map((profile) => () => keepProfile(profile)),
    ...accounts.map((account) => async () => {
      for (const question of accountQuestions(account)) await keep(question, account)
      await keepSubscriptions(account)
    }),
  ]
}

/**
 * Writes each account and stream to a separate file as well, where the Go client looks for them.
 */
async function keepJetStream(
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
