import {promisify} from 'node:util'
import yauzl, {type Entry, type ZipFile} from 'yauzl'
import {CliError, NotFoundError} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {type AnswerFault, isFault, readAnswer, type ServerResponse} from './answer.ts'
import {fromFolder, METADATA_FILE, parseMetadata, UNCLUSTERED} from './archive-format.ts'
import {answersOfAccount, archivedConnections, askStatistics} from './archived-answers.ts'
import {
  describeFaults,
  type EndpointKind,
  isSelected,
  noSuchServer,
  REQUEST_KINDS,
  type RequestOutcome,
  type ServerQuestion,
  type ServerSelection,
  type Servers,
  withAccountId,
} from './servers.ts'

/** `capture/clusters/C1/N1/variables/0001.json`. */
const SERVER_FILE = /^(capture\/clusters\/)([^/]+)\/([^/]+)\/([a-z_]+)\/\d+\.json$/
/** `capture/accounts/APP/servers/C1__N1/account_info/0001.json`. */
const ACCOUNT_FILE = /^(capture\/accounts\/[^/]+\/servers\/)[^/]+\/([a-z_]+)\/\d+\.json$/
/** `capture/profiles/C1/N1__goroutine_1.prof`. */
const PROFILE = /^capture\/profiles\/([^/]+)\/([^/]+)__([a-z]+)(?:_(\d))?\.prof$/

type Owner = {account?: string; acc?: string}

/** A server in an archive. Without a response of the server, only its name is known. */
type Member = {name: string; cluster?: string; response?: Entry}

/** Answers requests from a file of `audit gather`. */
export class Archive implements Servers {
  metadata = parseMetadata(undefined)
  private readonly path: string
  private readonly zip: ZipFile
  private readonly entries: Entry[] = []
  /** Entries with responses, by folder and kind: `capture/clusters/variables`. */
  private readonly answers = new Map<string, Entry[]>()
  private readonly accounts = new Map<string, string>()
  /** All servers that the archive should have responses of, by name. */
  private readonly members = new Map<string, Member>()

  private constructor(path: string, zip: ZipFile) {
    this.path = path
    this.zip = zip
  }

  /** @throws CliError when the file does not exist or is no archive */
  static async open(path: string): Promise<Archive> {
    const open = promisify<string, yauzl.Options, ZipFile>(yauzl.open)
    try {
      const archive = new Archive(path, await open(path, {lazyEntries: true, autoClose: false}))
      await archive.readEntries()
      return archive
    } catch (error) {
      const {code, message} = error as NodeJS.ErrnoException
      if (code === 'ENOENT') throw new NotFoundError(`there is no archive ${quote(path)}`)
      throw new CliError(`cannot read the archive ${quote(path)}: ${message}`, {cause: error})
    }
  }

  private async readEntries(): Promise<void> {
    const {zip} = this
    await new Promise<void>((resolve, reject) => {
      zip.on('entry', (entry: Entry) => {
        this.add(entry)
        zip.readEntry()
      })
      zip.on('end', resolve).on('error', reject)
      zip.readEntry()
    })

    const metadata = this.entries.find(({fileName}) => fileName === `capture/misc/${METADATA_FILE}`)
    this.metadata = parseMetadata(metadata && (await this.textOf(metadata)))
    for (const {server: name} of this.metadata.problems) {
      if (name && !this.members.has(name)) this.members.set(name, {name})
    }
  }

  private add(entry: Entry): void {
    this.entries.push(entry)
    const [, clusters, cluster = '', server = '', file] = SERVER_FILE.exec(entry.fileName) ?? []
    const [, folder = clusters, kind = file] = ACCOUNT_FILE.exec(entry.fileName) ?? []
    if (folder === undefined) return

    const same = this.answers.get(`${folder}${kind}`)
    if (same) same.push(entry)
    else this.answers.set(`${folder}${kind}`, [entry])

    if (!clusters) return
    const name = fromFolder(server)
    const {response = entry} = this.members.get(name) ?? {}
    this.members.set(name, {name, cluster: toClusterName(cluster), response})
  }

  /**
   * Ignores all options except the account, because the others were applied when the data was
   * collected.
   */
  async ask(
    given: ServerQuestion,
    read: (answer: ServerResponse) => void,
  ): Promise<RequestOutcome> {
    const question = await withAccountId(this, given, this.accounts)
    const {kind, options = {}, select = {}, expect = Infinity} = question
    if (kind === 'STATSZ') return askStatistics(this, question, read)

    const faults: AnswerFault[] = []
    const servers = new Set<string>()
    const answered = new Set<string>()

    for await (const text of kind === 'PROFILEZ'
      ? this.profiles(options)
      : this.textsOf(kind, options)) {
      const answer = readAnswer(text)
      if (isFault(answer)) {
        faults.push(answer)
        continue
      }

      const {name} = answer.server
      servers.add(name)
      if (!isSelected(answer.server, select) || (answered.size >= expect && !answered.has(name))) {
        continue
      }

      answered.add(name)
      read(answer)
    }

    const {account, acc: owner = account} = options as Owner
    if (answered.size > 0) {
      const known = new Set([...servers, ...faults.map(({server = ''}) => server)])
      // Not every server knows every account.
      const others = owner === undefined ? await this.otherServers(known, select) : []
      const missing =
        expect === Infinity
          ? others
          : Array<undefined>(Math.max(0, expect - answered.size)).fill(undefined)
      const absences = missing.map((name) => this.absence(kind, name))
      return {faults: [...faults, ...absences], active: servers.size + absences.length}
    }

    const selected = servers.size > 0 ? await this.otherServers(servers, select) : []
    if (servers.size > 0 && selected.length === 0) {
      throw noSuchServer(select, [...this.members.keys()])
    }

    const problems = selected.map(
      (name) => faults.find(({server}) => server === name) ?? this.absence(kind, name),
    )
    const of = describeFaults(problems) || (owner ? `account ${owner}` : 'any server')
    throw new NotFoundError(
      `the archive ${quote(this.path)} does not contain ${REQUEST_KINDS[kind].file} for ${of}`,
    )
  }

  /** Names of the selected servers, except those in `known`. */
  private async otherServers(known: Set<string>, select: ServerSelection): Promise<string[]> {
    const names: string[] = []
    for (const member of this.members.values()) {
      if (!known.has(member.name) && (await this.maySelect(member, select))) names.push(member.name)
    }
    return names
  }

  /** Whether a server matches, as far as the archive shows. */
  private async maySelect(
    {name, cluster, response}: Member,
    select: ServerSelection,
  ): Promise<boolean> {
    if (select.name && select.name !== name) return false
    if (select.cluster && cluster !== undefined && select.cluster !== cluster) return false
    if (!select.id && !select.host && !select.tags?.length) return true
    // Another response of the server has its id, host and tags.
    const answer = response && readAnswer(await this.textOf(response))
    return answer !== undefined && !isFault(answer) && isSelected(answer.server, select)
  }

  /** Why a response is missing. */
  private absence(kind: EndpointKind, server: string | undefined): AnswerFault {
    const {file} = REQUEST_KINDS[kind]
    const own = this.metadata.problems.filter((problem) => server && problem.server === server)
    const {problem} = own.find(({artifact}) => !artifact || artifact === file) ?? {
      problem: 'it is not in the archive',
    }
    return {server, problem}
  }

  private textsOf(kind: EndpointKind, options: Owner): AsyncIterable<string> {
    const answers = this.answersTo(kind, options)
    const isOfAll = options.account === undefined && options.acc === undefined
    return kind === 'CONNZ' && isOfAll
      ? archivedConnections(answers, () => this.accountConnections())
      : answers
  }

  private async *accountConnections(): AsyncIterable<{account: string; text: string}> {
    for (const [place, entries] of this.answers) {
      const [, folder] =
        /^capture\/accounts\/([^/]+)\/servers\/account_connections$/.exec(place) ?? []
      if (folder === undefined) continue
      for (const entry of entries) {
        yield {account: fromFolder(folder), text: await this.textOf(entry)}
      }
    }
  }

  private async *answersTo(
    kind: EndpointKind,
    {account, acc: owner = account}: Owner,
  ): AsyncIterable<string> {
    const place = owner === undefined ? undefined : answersOfAccount(kind, owner)
    const {folder, file} = place ?? {folder: 'capture/clusters/', file: REQUEST_KINDS[kind].file}
    for (const entry of this.answers.get(`${folder}${file}`) ?? []) {
      const text = await this.textOf(entry)
      const answer = place?.read ? place.read(text) : text
      if (answer !== undefined) yield answer
    }
  }

  /** Profiles are stored as they are, without the server's name and cluster. */
  private async *profiles({
    name: wanted,
    debug = 0,
  }: {
    name?: string
    debug?: number
  }): AsyncIterable<string> {
    for (const entry of this.entries) {
      const [, folder = '', name = '', profile, level = 0] = PROFILE.exec(entry.fileName) ?? []
      if (profile === undefined || profile !== wanted || Number(level) !== debug) continue
      const server = {name: fromFolder(name), cluster: toClusterName(folder)}
      yield toJson({server, data: {profile: (await this.bytes(entry)).toString('base64')}})
    }
  }

  private async textOf(entry: Entry): Promise<string> {
    return (await this.bytes(entry)).toString()
  }

  private async bytes(entry: Entry): Promise<Buffer> {
    const stream = await promisify<Entry, NodeJS.ReadableStream>(this.zip.openReadStream).call(
      this.zip,
      entry,
    )
    const chunks: Buffer[] = []
    for await (const chunk of stream) chunks.push(chunk as Buffer)
    return Buffer.concat(chunks)
  }
}

const toClusterName = (folder: string) => (folder === UNCLUSTERED ? '' : fromFolder(folder))
