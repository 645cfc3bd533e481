// An archive is a ZIP file with the responses that `audit gather` has collected, one in each file.
// The path of a file shows its server, its kind, and the account if the request named one. Opening
// an archive indexes these paths and reads the metadata. A question reads the files of its kind.

import {promisify} from 'node:util'
import yauzl, {type Entry, type ZipFile} from 'yauzl'
import {CliError, NotFoundError} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {withAccountId} from './account-id.ts'
import {type AnswerFault, isFault, readAnswer, type ServerResponse} from './answer.ts'
import {fromFolder, METADATA_FILE, parseMetadata, UNCLUSTERED} from './archive-format.ts'
import {locateAccountAnswers, mergeArchivedConnections} from './archived-answers.ts'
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
} from './servers.ts'
import {askStatistics} from './statistics.ts'

/** `capture/clusters/C1/N1/variables/0001.json`. */
const SERVER_FILE = /^capture\/clusters\/([^/]+)\/([^/]+)\/([a-z_]+)\/\d+\.json$/
/** `capture/accounts/APP/servers/C1__N1/account_info/0001.json`. */
const ACCOUNT_FILE = /^(capture\/accounts\/[^/]+\/servers\/)[^/]+\/([a-z_]+)\/\d+\.json$/
/** `capture/profiles/C1/N1__goroutine_1.prof`. */
const PROFILE = /^capture\/profiles\/([^/]+)\/([^/]+)__([a-z]+)(?:_(\d))?\.prof$/

/** The option that names an account is `acc` for CONNZ, and `account` for other kinds. */
type AccountOptions = {account?: string; acc?: string}

const findAccount = ({account, acc}: AccountOptions): string | undefined => acc ?? account

/** What the archive has for one question. */
type Found = {
  /** Stored responses that are errors, or cannot be read. */
  faults: AnswerFault[]
  /** Names of the servers with a usable response, selected or not. */
  withResponse: Set<string>
  /** Names of the servers whose responses were passed on. */
  delivered: Set<string>
}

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
    const accountFile = ACCOUNT_FILE.exec(entry.fileName)
    if (accountFile) {
      const [, accountFolder, kind] = accountFile
      this.addAtLocation(`${accountFolder}${kind}`, entry)
      return
    }

    const serverFile = SERVER_FILE.exec(entry.fileName)
    if (!serverFile) return
    const [, cluster = '', server = '', kind] = serverFile
    this.addAtLocation(`capture/clusters/${kind}`, entry)

    const name = fromFolder(server)
    const response = this.members.get(name)?.response ?? entry
    this.members.set(name, {name, cluster: toClusterName(cluster), response})
  }

  private addAtLocation(location: string, entry: Entry): void {
    const siblings = this.entriesByLocation.get(location)
    if (siblings) siblings.push(entry)
    else this.entriesByLocation.set(location, [entry])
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

    const found: Found = {faults: [], withResponse: new Set(), delivered: new Set()}
    const texts = kind === 'PROFILEZ' ? this.profiles(options) : this.textsOf(kind, options)
    for await (const text of texts) {
      const answer = readAnswer(text)
      if (isFault(answer)) {
        found.faults.push(answer)
        continue
      }

      const {name} = answer.server
      found.withResponse.add(name)
      // Later pages of a server are still wanted when the expected number is reached.
      const isSurplus = found.delivered.size >= expect && !found.delivered.has(name)
      if (!isSelected(answer.server, select) || isSurplus) continue

      found.delivered.add(name)
      read(answer)
    }

    if (found.delivered.size === 0) throw await this.createNothingFoundError(question, found)
    const absences = await this.listAbsences(question, found)
    return {
      faults: [...found.faults, ...absences],
      active: found.withResponse.size + absences.length,
    }
  }

  /** A fault for each server that should have a response in the archive, but has none. */
  private async listAbsences(
    {kind, options = {}, select = {}, expect = Infinity}: ServerQuestion,
    {faults, withResponse, delivered}: Found,
  ): Promise<AnswerFault[]> {
    const accountedFor = new Set([...withResponse, ...faults.map(({server = ''}) => server)])
    // Not every server knows every account.
    const isAboutAccount = findAccount(options) !== undefined
    const names = isAboutAccount ? [] : await this.listSelectedExcept(accountedFor, select)
    if (expect === Infinity) return names.map((name) => this.explainAbsence(kind, name))

    // Only a number of servers is expected, not certain ones, so these faults name no server.
    const length = Math.max(0, expect - delivered.size)
    return Array.from({length}, () => this.explainAbsence(kind, undefined))
  }

  /** The error when no selected server has a response. */
  private async createNothingFoundError(
    {kind, options = {}, select = {}}: ServerQuestion,
    {faults, withResponse}: Found,
  ): Promise<CliError> {
    let problems: AnswerFault[] = []
    if (withResponse.size > 0) {
      // Other servers have responses, so the selected ones either lack theirs or do not exist.
      const names = await this.listSelectedExcept(withResponse, select)
      if (names.length === 0) return noSuchServer(select, [...this.members.keys()])
      problems = names.map(
        (name) => faults.find(({server}) => server === name) ?? this.explainAbsence(kind, name),
      )
    }

    const account = findAccount(options)
    const whose = describeFaults(problems) || (account ? `account ${account}` : 'any server')
    return new NotFoundError(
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
    return kind === 'CONNZ' && findAccount(options) === undefined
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

  private async *answersTo(kind: EndpointKind, options: AccountOptions): AsyncIterable<string> {
    const account = findAccount(options)
    const place = account === undefined ? undefined : locateAccountAnswers(kind, account)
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
