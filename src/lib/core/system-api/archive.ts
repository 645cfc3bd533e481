// An archive is a ZIP file with the responses that `audit gather` has collected, one in each file.
// The path of a file shows its server, its kind (such as VARZ), and the account if the request
// named one. `open` indexes these paths and reads the metadata. `ask` reads the files of one kind.
// It returns a fault for each server whose response is an error, or is missing from the archive.

import {buffer} from 'node:stream/consumers'
import {promisify} from 'node:util'
import {crc32} from 'node:zlib'
import yauzl, {type Entry, type ZipFile} from 'yauzl'
import {CliError, NotFoundError} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {tooLarge} from '#core/os/files.ts'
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
  usableNames: Set<string>
  /** Those of `usableNames` whose responses were passed to `read`. */
  deliveredNames: Set<string>
}

/**
 * `responseFile` is any one response of the server, which also has its id, host and tags. A server
 * that only the metadata mentions has nothing but a name.
 */
type ArchivedServer = {name: string; cluster?: string; responseFile?: Entry}

/** Answers requests from a file of `audit gather`. */
export class Archive implements Servers {
  metadata = parseMetadata(undefined)
  private readonly path: string
  private readonly zip: ZipFile
  private readonly entries: Entry[] = []
  /**
   * The files with responses, by their location. That is their folder without the cluster and the
   * server: `capture/clusters/variables`, or `capture/accounts/APP/servers/account_info`.
   */
  private readonly entriesByLocation = new Map<string, Entry[]>()
  /** The cache of `withAccountId`: the ids of accounts, by name. */
  private readonly accountIds = new Map<string, string>()
  /** All servers that the archive should have responses of, by name. */
  private readonly servers = new Map<string, ArchivedServer>()

  private constructor(path: string, zip: ZipFile) {
    this.path = path
    this.zip = zip
    // `nats shell` calls the listeners for `exit` when a command ends.
    process.once('exit', () => zip.close())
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
        this.indexEntry(entry)
        zip.readEntry()
      })
      zip.on('end', resolve).on('error', reject)
      zip.readEntry()
    })

    const metadata = this.entries.find(({fileName}) => fileName === `capture/misc/${METADATA_FILE}`)
    this.metadata = parseMetadata(metadata && (await this.readText(metadata)))
    for (const {server: name} of this.metadata.problems) {
      if (name && !this.servers.has(name)) this.servers.set(name, {name})
    }
  }

  private indexEntry(entry: Entry): void {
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
    const responseFile = this.servers.get(name)?.responseFile ?? entry
    this.servers.set(name, {name, cluster: toClusterName(cluster), responseFile})
  }

  private addAtLocation(location: string, entry: Entry): void {
    this.entriesByLocation.getOrInsert(location, []).push(entry)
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

    const found: Found = {faults: [], usableNames: new Set(), deliveredNames: new Set()}
    const texts =
      kind === 'PROFILEZ' ? this.readProfiles(options) : this.readResponses(kind, options)
    for await (const text of texts) {
      const answer = readAnswer(text)
      if (isFault(answer)) {
        found.faults.push(answer)
        continue
      }

      const {name} = answer.server
      found.usableNames.add(name)
      // Later pages of a server are still wanted when the expected number is reached.
      const isSurplus = found.deliveredNames.size >= expect && !found.deliveredNames.has(name)
      if (!isSelected(answer.server, select) || isSurplus) continue

      found.deliveredNames.add(name)
      read(answer)
    }

    if (found.deliveredNames.size === 0) throw await this.createNothingFoundError(question, found)
    const missingFaults = await this.listMissingFaults(question, found)
    return {
      faults: [...found.faults, ...missingFaults],
      serverCount: found.usableNames.size + missingFaults.length,
    }
  }

  /** A fault for each server that should have a response in the archive, but has none. */
  private async listMissingFaults(
    {kind, options = {}, select = {}, expect = Infinity}: ServerQuestion,
    {faults, usableNames, deliveredNames}: Found,
  ): Promise<AnswerFault[]> {
    const accountedFor = new Set([...usableNames, ...faults.map(({server = ''}) => server)])
    // Not every server knows every account.
    const isAboutAccount = findAccount(options) !== undefined
    const names = isAboutAccount ? [] : await this.listSelectedExcept(accountedFor, select)
    if (expect === Infinity) return names.map((name) => this.createMissingFault(kind, name))

    // Only a number of servers is expected, not certain ones, so these faults name no server.
    const length = Math.max(0, expect - deliveredNames.size)
    return Array.from({length}, () => this.createMissingFault(kind, undefined))
  }

  /** The error when no selected server has a response. */
  private async createNothingFoundError(
    {kind, options = {}, select = {}}: ServerQuestion,
    {faults, usableNames}: Found,
  ): Promise<CliError> {
    let selectedFaults: AnswerFault[] = []
    if (usableNames.size > 0) {
      // Other servers have responses, so the selected ones either lack theirs or do not exist.
      const names = await this.listSelectedExcept(usableNames, select)
      if (names.length === 0) return noSuchServer(select, [...this.servers.keys()])
      selectedFaults = names.map(
        (name) => faults.find(({server}) => server === name) ?? this.createMissingFault(kind, name),
      )
    }

    const account = findAccount(options)
    const whose = describeFaults(selectedFaults) || (account ? `account ${account}` : 'any server')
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
    for (const server of this.servers.values()) {
      if (!excluded.has(server.name) && (await this.maySelect(server, select))) {
        names.push(server.name)
      }
    }
    return names
  }

  /** Whether a server matches, as far as the archive shows. */
  private async maySelect(
    {name, cluster, responseFile}: ArchivedServer,
    select: ServerSelection,
  ): Promise<boolean> {
    if (select.name && select.name !== name) return false
    if (select.cluster && cluster !== undefined && select.cluster !== cluster) return false
    if (!select.id && !select.host && !select.tags?.length) return true
    const answer = responseFile && readAnswer(await this.readText(responseFile))
    return answer !== undefined && !isFault(answer) && isSelected(answer.server, select)
  }

  /** The fault for a missing response, with the reason from the metadata if that has one. */
  private createMissingFault(kind: EndpointKind, server: string | undefined): AnswerFault {
    const {file} = REQUEST_KINDS[kind]
    const recorded = this.metadata.problems.find(
      ({server: name, artifact}) => server && name === server && (!artifact || artifact === file),
    )
    return {server, problem: recorded ? recorded.problem : 'it is not in the archive'}
  }

  /** The stored responses. CONNZ for all accounts is completed from the files of each account. */
  private readResponses(kind: EndpointKind, options: AccountOptions): AsyncIterable<string> {
    const answers = this.readStoredResponses(kind, options)
    return kind === 'CONNZ' && findAccount(options) === undefined
      ? mergeArchivedConnections(answers, () => this.readAccountConnections())
      : answers
  }

  private async *readAccountConnections(): AsyncIterable<{account: string; text: string}> {
    for (const [location, entries] of this.entriesByLocation) {
      const [, folder] =
        /^capture\/accounts\/([^/]+)\/servers\/account_connections$/.exec(location) ?? []
      if (folder === undefined) continue
      for (const entry of entries) {
        yield {account: fromFolder(folder), text: await this.readText(entry)}
      }
    }
  }

  private async *readStoredResponses(
    kind: EndpointKind,
    options: AccountOptions,
  ): AsyncIterable<string> {
    const account = findAccount(options)
    const ofAccount = account === undefined ? undefined : locateAccountAnswers(kind, account)
    const {folder, file} = ofAccount ?? {
      folder: 'capture/clusters/',
      file: REQUEST_KINDS[kind].file,
    }
    for (const entry of this.entriesByLocation.get(`${folder}${file}`) ?? []) {
      const text = await this.readText(entry)
      const answer = ofAccount?.toResponse ? ofAccount.toResponse(text) : text
      if (answer !== undefined) yield answer
    }
  }

  /**
   * A profile is stored as a plain file. This builds a response around it, with the name and the
   * cluster of the server from the path.
   */
  private async *readProfiles({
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
      yield toJson({server, data: {profile: (await this.readBytes(entry)).toString('base64')}})
    }
  }

  private async readText(entry: Entry): Promise<string> {
    return (await this.readBytes(entry)).toString()
  }

  private async readBytes(entry: Entry): Promise<Buffer> {
    // The library fails if an entry has more than its declared size.
    if (entry.uncompressedSize > MAX_ENTRY_BYTES) {
      throw tooLarge(`${quote(entry.fileName)} in the archive`, MAX_ENTRY_BYTES)
    }
    const stream = await promisify<Entry, NodeJS.ReadableStream>(this.zip.openReadStream).call(
      this.zip,
      entry,
    )
    const data = await buffer(stream)
    if (crc32(data) !== entry.crc32) {
      throw new CliError(`${quote(entry.fileName)} in the archive is damaged: wrong checksum`, {
        hint: 'copy the archive again, or make a new one with `nats audit gather`',
      })
    }
    return data
  }
}

const MAX_ENTRY_BYTES = 256 * 2 ** 20

const toClusterName = (folder: string) => (folder === UNCLUSTERED ? '' : fromFolder(folder))
