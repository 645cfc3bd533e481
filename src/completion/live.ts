import {hash} from 'node:crypto'
import {readdirSync, readFileSync, rmSync, statSync} from 'node:fs'
import {join} from 'node:path'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {parsePlainJson} from '#core/base/json.ts'
import {waitAtMost} from '#core/base/timer.ts'
import {completeSettings} from '#core/connection/complete-settings.ts'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {listPasswordManagerSettings} from '#core/connection/login/secrets.ts'
import {findSystemLogin} from '#core/connection/login/system-login.ts'
import {chooseForLine, variablesOf} from '#core/connection/parent.ts'
import {
  type NamedContext,
  resolveSettings,
  type Settings,
} from '#core/connection/settings/settings.ts'
import {createApi, type JetStreamApi} from '#core/jetstream/api/api.ts'
import {consumerInfo} from '#core/jetstream/api/consumers.ts'
import {infoFromAnyReplica, streamNames, streamSettings} from '#core/jetstream/api/streams.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {bucketNames, KV, OBJECT} from '#core/jetstream/bucket/kind.ts'
import {listFollowers} from '#core/jetstream/cluster/cluster-info.ts'
import {listSubjectsIfSafe} from '#core/jetstream/read/subjects.ts'
import {makeFolder, writeWhole} from '#core/os/files.ts'
import {ownCache, renameFile} from '#core/os/platform.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import {LiveServers} from '#core/system-api/live.ts'
import type {EndpointKind as Monitored} from '#core/system-api/servers.ts'
import {scanKeys} from '#topics/kv/scan.ts'
import {readContents} from '#topics/object/contents.ts'
import {type Info, Services, withLabels} from '#topics/service/services.ts'
import type {NameQuery} from './kinds.ts'
import type {GivenWords} from './line.ts'

/** Maximum time that the user waits after pressing Tab. It includes connecting. */
const MAX_WAIT_MS = 1500
/** The same if the cache has a name that matches. */
const CACHED_WAIT_MS = 400
/** Names in the cache are used without a request for this time. */
const FRESH_MS = 10_000
const DAY_MS = 86_400_000

/** Kinds of names that only a server knows. */
type LiveKind = Exclude<
  NameQuery['kind'],
  | 'context'
  | 'server'
  | 'plugin'
  | 'schema'
  | 'task'
  | 'error'
  | 'operator'
  | 'auth account'
  | 'user'
  | 'role'
>

/** Kinds of names that only the system account can list. A `member` is a server's name. */
const SYSTEM_KINDS: LiveKind[] = ['member', 'cluster', 'account']

/**
 * Returns the names on the server that the flags, environment and context select. If it does not
 * respond in time, these are the names received until then, or those in the cache.
 *
 * @throws UsageError for invalid connection settings
 */
export async function liveNames(kind: LiveKind, {word, given}: NameQuery): Promise<string[]> {
  const options = Object.entries(given).filter(([name]) => name.startsWith('--'))
  const flags = Object.fromEntries(options.map(([name, values]) => [name.slice(2), values.at(-1)]))
  const choice = chooseForLine(flags)
  const settings = resolveSettings(choice.flags, variablesOf(choice), choice.context)
  const givenNames = readGivenNames(word, given)
  const file = cacheFile([settings, kind, givenNames])
  const cached = readCache(file)
  if (cached && cached.age < FRESH_MS) return cached.names

  // The wait is short only if a cached name matches. If it were short for any cached list, a
  // distant server would never answer in time to add a new name.
  const hasCachedMatch = cached?.names.some((name) =>
    name.toLowerCase().startsWith(word.toLowerCase()),
  )
  const found = new Set<string>()
  const isComplete = await waitAtMost(
    hasCachedMatch ? CACHED_WAIT_MS : MAX_WAIT_MS,
    ifSuccessful(requestNames(settings, choice.context, kind, givenNames, found), false),
  )
  const names = [...found].filter(Boolean)
  if (isComplete) writeCache(file, names)
  return isComplete || names.length > 0 ? names : (cached?.names ?? [])
}

type GivenNames = ReturnType<typeof readGivenNames>

/** The names on the command line that the requests need. */
function readGivenNames(word: string, given: GivenWords) {
  const firstGiven = (...names: string[]) =>
    names.flatMap((name) => given[name] ?? [])[0] as string | undefined
  return {
    stream: firstGiven('stream', '--stream'),
    consumer: firstGiven('consumer', '--consumer'),
    // `nats kv diff` calls its first bucket `first`.
    bucket: firstGiven('bucket', '--bucket', 'first'),
    service: firstGiven('service'),
    /** Matches keys and subjects that start with the typed tokens: `orders.eu.>`. */
    filter: `${word.slice(0, word.lastIndexOf('.') + 1)}>`,
  }
}

/**
 * Adds names to `found` as they arrive.
 *
 * @returns true when they are complete; false if they were not requested
 */
async function requestNames(
  settings: Settings,
  context: NamedContext | undefined,
  kind: LiveKind,
  givenNames: GivenNames,
  found: Set<string>,
): Promise<boolean> {
  // Reading an op:// secret would make 1Password prompt the user at each Tab.
  if (listPasswordManagerSettings(settings).length > 0) return false

  const timeout = {...settings.timeout, value: MAX_WAIT_MS}
  const resolved = await completeSettings({...settings, timeout}, context)
  const login = SYSTEM_KINDS.includes(kind) ? findSystemLogin(resolved) : undefined
  const system = login?.from === 'context' ? undefined : login?.settings
  const connection = await openConnection(system ?? resolved, {reporter: SILENT})
  try {
    await lists[kind](createApi(connection, resolved), givenNames, (name) => void found.add(name))
    return true
  } finally {
    // In `nats shell`, the process goes on. The names need not wait for the connection to close.
    void closeConnection(connection)
  }
}

/** Calls `add` with each name as it arrives, because a long list may not be complete in time. */
type List = (
  api: JetStreamApi,
  givenNames: GivenNames,
  add: (name: string) => void,
) => Promise<void>

const fromServers =
  (kind: Monitored, names: (answer: ServerResponse) => string[]): List =>
  async (api, _, add) => {
    await new LiveServers(api.connection, api.timeout).ask({kind}, (answer) =>
      names(answer).forEach(add),
    )
  }

const fromServices =
  (names: (info: Info) => string[]): List =>
  async (api, {service}, add) => {
    await new Services(api.connection, api.timeout).ask('INFO', {name: service}, (info) =>
      names(info).forEach(add),
    )
  }

const reporter = SILENT

const lists: Record<LiveKind, List> = {
  stream: async (api, _, add) => (await streamNames(api)).forEach(add),
  consumer: async (api, {stream}, add) =>
    (await api.list<string>(`CONSUMER.NAMES.${stream}`, 'consumers')).items.forEach(add),
  group: async (api, {stream = '', consumer = ''}, add) =>
    (await consumerInfo(api, stream, consumer)).config.priority_groups?.forEach(add),
  peer: async (api, {stream = ''}, add) => {
    const {cluster} = await infoFromAnyReplica(api, stream)
    add(cluster?.leader ?? '')
    for (const {name} of listFollowers(cluster)) add(name)
  },
  subject: async (api, {stream, filter}, add) => {
    // Listing the subjects of all streams is expensive for the server.
    if (!stream && filter === '>') return
    for (const name of stream ? [stream] : await streamNames(api, filter)) {
      for (const subject of (await listSubjectsIfSafe(api, name, filter)) ?? []) add(subject.name)
    }
  },
  'stream subject': async (api, {stream = ''}, add) =>
    (await streamSettings(api, stream)).config.subjects?.forEach(add),
  'kv bucket': async (api, _, add) => (await bucketNames(api, KV)).forEach(add),
  key: async (api, {bucket: name = '', filter}, add) => {
    const bucket = await Bucket.open(api, name)
    const message = ({subject}: {subject: string}) => add(bucket.keyOf(subject)!)
    await scanKeys(bucket, {message}, {keys: [filter], headersOnly: true, withdraw() {}, reporter})
  },
  'object store': async (api, _, add) => (await bucketNames(api, OBJECT)).forEach(add),
  object: async (api, {bucket = ''}, add) => {
    const {live} = await readContents(api, bucket, reporter)
    for (const {meta} of live) add(meta.name)
  },
  member: fromServers('STATSZ', ({server}) => [server.name]),
  cluster: fromServers('STATSZ', ({server}) => [server.cluster]),
  account: fromServers('ACCOUNTZ', ({data}) => fitToModel(data.accounts, [''])),
  service: fromServices(({name}) => [name]),
  instance: fromServices(({id}) => [id]),
  endpoint: fromServices(({endpoints}) => withLabels(endpoints).map(({label}) => label)),
}

const cacheFolder = () => ownCache('names')

/** The hash keeps settings and names out of the file name. */
const cacheFile = (question: unknown) =>
  join(cacheFolder(), hash('sha256', JSON.stringify(question)))

/** @returns undefined if there is no entry; its age is in milliseconds */
function readCache(file: string): {names: string[]; age: number} | undefined {
  try {
    return {
      names: parsePlainJson(readFileSync(file, 'utf8')) as string[],
      age: Math.abs(Date.now() - statSync(file).mtimeMs),
    }
  } catch {
    return undefined
  }
}

/** Writes names for this user only, and removes entries older than a day. Errors are ignored. */
function writeCache(file: string, names: string[]): void {
  try {
    makeFolder(cacheFolder(), 0o700)
    for (const name of readdirSync(cacheFolder())) {
      const path = join(cacheFolder(), name)
      if (Date.now() - statSync(path).mtimeMs > DAY_MS) rmSync(path)
    }

    const temporary = `${file}.${process.pid}`
    writeWhole(temporary, JSON.stringify(names), {flags: 'w', mode: 0o600})
    renameFile(temporary, file)
  } catch {}
}
