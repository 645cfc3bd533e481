// An archive is a ZIP file with the responses that `audit gather` has collected, one in each file.
// The path of a file shows its server, its kind, and the account if the request named one. Opening
// an archive only indexes these paths, and a question reads the files of its kind.

import {promisify} from 'node:util'
import yauzl, {type Entry, type ZipFile} from 'yauzl'
import {CliError, NotFoundError} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {type AnswerFault, isFault, readAnswer, type ServerResponse} from './answer.ts'
import {fromFolder, METADATA_FILE, parseMetadata, UNCLUSTERED} from './archive-format.ts'
import {askStatistics, locateAccountAnswers, mergeArchivedConnections} from './archived-answers.ts'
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

/** The option that names an account is `acc` for CONNZ, and `account` for other kinds. */
type AccountOptions = {account?: string; acc?: string}

/** A server in an archive. Without a response of the server, only its name is known. */
type Member = {name: string; cluster?: string; response?: Entry}

/** Answers requests from a file of `audit gather`. */
export class Archive implements Servers {
  metadata = parseMetadata(undefined)
  private readonly path: string
  private readonly zip: ZipFile
  private readonly entries: Entry[] = []
  /** The files with responses, by their path without the server: `capture/clusters/variables`. */
  private readonly entriesByLocation = new Map<string, Entry[]>()
  /** The cache of `withAccountId`: the ids of accounts, by name. */
  private readonly accountIds = new Map<string, string>()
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
    const [, serverPrefix, cluster = '', server = '', serverKind] =
      SERVER_FILE.exec(entry.fileName) ?? []
    const [, prefix = serverPrefix, kind = serverKind] = ACCOUNT_FILE.exec(entry.fileName) ?? []
    if (prefix === undefined) return

    const siblings = this.entriesByLocation.get(`${prefix}${kind}`)
    if (siblings) siblings.push(entry)
    else this.entriesByLocation.set(`${prefix}${kind}`, [entry])

    if (!serverPrefix) return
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
    const question = await withAccountId(this, given, this.accountIds)
    const {kind, options = {}, select = {}, expect = Infinity} = question
    if (kind === 'STATSZ') return askStatistics(this, question, read)

    const faults: AnswerFault[] = []
    const serversWithResponse = new Set<string>()
    const deliveredServers = new Set<string>()

    for await (const text of kind === 'PROFILEZ'
      ? this.profiles(options)
      : this.textsOf(kind, options)) {
      const answer = readAnswer(text)
      if (isFault(answer)) {
        faults.push(answer)
        continue
      }

      const {name} = answer.server
      serversWithResponse.add(name)
      if (
        !isSelected(answer.server, select) ||
        (deliveredServers.size >= expect && !deliveredServers.has(name))
      ) {
        continue
      }

      deliveredServers.add(name)
      read(answer)
    }

    const {account, acc: owner = account} = options as AccountOptions
    if (deliveredServers.size > 0) {
      const accountedFor = new Set([
        ...serversWithResponse,
        ...faults.map(({server = ''}) => server),
      ])
      // Not every server knows every account.
      const absentNames =
        owner === undefined ? await this.listSelectedExcept(accountedFor, select) : []
      const missing =
        expect === Infinity
          ? absentNames
          : Array<undefined>(Math.max(0, expect - deliveredServers.size)).fill(undefined)
      const absences = missing.map((name) => this.explainAbsence(kind, name))
      return {faults: [...faults, ...absences], active: serversWithResponse.size + absences.length}
    }

    const absentSelected =
      serversWithResponse.size > 0 ? await this.listSelectedExcept(serversWithResponse, select) : []
    if (serversWithResponse.size > 0 && absentSelected.length === 0) {
      throw noSuchServer(select, [...this.members.keys()])
    }

    const problems = absentSelected.map(
      (name) => faults.find(({server}) => server === name) ?? this.explainAbsence(kind, name),
    )
    const whose = describeFaults(problems) || (owner ? `account ${owner}` : 'any server')
    throw new NotFoundError(
      `the archive ${quote(this.path)} does not contain ${REQUEST_KINDS[kind].file} for ${whose}`,
    )
  }

  /** Names of the selected servers, except those in `excluded`. */
  private async listSelectedExcept(
    excluded: Set<string>,
    select: ServerSelection,
  ): Promise<string[]> {
    const names: string[] = []
    for (const member of this.members.values()) {
      if (!excluded.has(member.name) && (await this.maySelect(member, select))) {
        names.push(member.name)
      }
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

  /** The fault for a missing response, with the reason from the metadata if that has one. */
  private explainAbsence(kind: EndpointKind, server: string | undefined): AnswerFault {
    const {file} = REQUEST_KINDS[kind]
    const own = this.metadata.problems.filter((problem) => server && problem.server === server)
    const {problem} = own.find(({artifact}) => !artifact || artifact === file) ?? {
      problem: 'it is not in the archive',
    }
    return {server, problem}
  }

  private textsOf(kind: EndpointKind, options: AccountOptions): AsyncIterable<string> {
    const answers = this.answersTo(kind, options)
    const isOfAll = options.account === undefined && options.acc === undefined
    return kind === 'CONNZ' && isOfAll
      ? mergeArchivedConnections(answers, () => this.accountConnections())
      : answers
  }

  private async *accountConnections(): AsyncIterable<{account: string; text: string}> {
    for (const [place, entries] of this.entriesByLocation) {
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
    {account, acc: owner = account}: AccountOptions,
  ): AsyncIterable<string> {
    const place = owner === undefined ? undefined : locateAccountAnswers(kind, owner)
    const {folder, file} = place ?? {folder: 'capture/clusters/', file: REQUEST_KINDS[kind].file}
    for (const entry of this.entriesByLocation.get(`${folder}${file}`) ?? []) {
      const text = await this.textOf(entry)
      const answer = place?.toResponse ? place.toResponse(text) : text
      if (answer !== undefined) yield answer
    }
  }

  /**
   * A profile is stored as a plain file. This builds a response around it, with the name and the
   * cluster of the server from the path.
   */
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
