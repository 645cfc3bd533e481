import {createWriteStream, openSync, rmSync, statSync} from 'node:fs'
import {Readable} from 'node:stream'
import {finished, pipeline} from 'node:stream/promises'
import {ZipFile} from 'yazl'
import {CliError} from '#core/base/errors.ts'
import {isObject, parseJson, toJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {followLink} from '#core/os/files.ts'
import {chooseDraft, replaceWithDraft} from '#core/os/output-file.ts'
import {removeAbandoned} from '#core/os/partial-file.ts'
import type {ServerInfo, ServerResponse} from '#core/system-api/answer.ts'
import {toFolderName, UNCLUSTERED} from '#core/system-api/archive-format.ts'

/**
 * The object that a file describes: a server, an account on a server, or a server's replica of a
 * stream.
 */
type About = {server: Pick<ServerInfo, 'name' | 'cluster'>; account?: string; stream?: string}

type Tag = {Name: string; Value: string}

/**
 * Writes an archive that the Go client can read. The data goes to a hidden file first, which
 * replaces an existing archive only when it is complete.
 */
export class ArchiveFile {
  private readonly path: string
  /** The path of the hidden file. */
  private readonly draft: string
  private readonly zip = new ZipFile()
  /** Resolves when the ZIP data has ended and is in the hidden file. */
  private readonly written: Promise<void>
  /** The contents that the ZIP library has not read yet. */
  private readonly sources = new Set<Readable>()
  private readonly manifest: {[path: string]: Tag[]} = {}
  /** The number of answers in each folder. */
  private readonly counts = new Map<string, number>()
  private isFinished = false
  private failure: Error | undefined
  /**
   * Removes the hidden file when the process exits, because a signal ends it without running
   * `finally`.
   */
  private readonly abandon = () => rmSync(this.draft, {force: true})
  private readonly fail = (cause: Error): never => {
    throw new CliError(`cannot write ${quote(this.path)}: ${cause.message}`, {cause})
  }

  /** @throws CliError when no file can be written there */
  constructor(path: string) {
    this.path = followLink(path)
    if (statSync(path, {throwIfNoEntry: false})?.isFile() === false) {
      throw new CliError(`cannot write ${quote(path)}: it exists and is not a file`)
    }

    this.draft = chooseDraft(this.path, 0o600).path
    removeAbandoned(this.path)
    let fd: number
    try {
      fd = openSync(this.draft, 'wx', 0o600)
    } catch (error) {
      throw this.fail(error as Error)
    }

    process.once('exit', this.abandon)
    this.written = pipeline(this.zip.outputStream, createWriteStream(this.draft, {fd}))
    this.written.catch((error) => {
      this.failure = error
      for (const source of this.sources) source.destroy(error)
    })
  }

  /** Adds an answer of one type, such as `variables`. Resolves when it is written. */
  addAnswer(type: string, about: About, text: string): Promise<void> {
    const folder = buildFolderPath(type, about)
    const count = (this.counts.get(folder) ?? 0) + 1
    this.counts.set(folder, count)
    return this.add(
      `${folder}/${String(count).padStart(4, '0')}.json`,
      buildTags(about, {artifact_type: type}),
      text,
    )
  }

  /** Adds a profile of a server, such as `goroutine_1`. */
  addProfile(profile: string, {server}: About, content: Buffer): Promise<void> {
    const path = `profiles/${toClusterFolder(server)}/${toFolderName(server.name)}__${profile}.prof`
    return this.add(
      path,
      buildTags({server}, {artifact_type: 'profile', profile_name: profile}),
      content,
    )
  }

  /** Adds a file about the whole archive, such as `audit_gather_log.log`. */
  addNote(name: string, text: string): Promise<void> {
    return this.add(`misc/${name}`, [{Name: 'special', Value: name.replace(/\.\w+$/, '')}], text)
  }

  private async add(name: string, tags: Tag[], content: string | Buffer): Promise<void> {
    // An answer can arrive after an interruption.
    if (this.isFinished) return

    if (this.failure) this.fail(this.failure)
    const path = `capture/${name}`
    this.manifest[path] = tags
    const source = Readable.from([Buffer.from(content)])
    this.sources.add(source)

    const read = finished(source)
    // The library keeps this function until the end, so the function must not keep the content.
    let held: Readable | undefined = source
    this.zip.addReadStreamLazy(path, (begin) => {
      begin(undefined, held!)
      held = undefined
    })
    await read.catch(this.fail)
    this.sources.delete(source)
  }

  async finish(): Promise<{bytes: number; files: number}> {
    await this.addNote('manifest.json', toJson(this.manifest, 2))
    const files = Object.keys(this.manifest).length
    this.isFinished = true
    this.zip.end()
    await this.written.catch(this.fail)

    const {size: bytes} = statSync(this.draft)
    replaceWithDraft(this.draft, this.path)
    process.removeListener('exit', this.abandon)
    return {bytes, files}
  }
}

const toClusterFolder = ({cluster}: About['server']) => toFolderName(cluster) || UNCLUSTERED

/** For example `clusters/east/n1/variables`, or `accounts/APP/servers/east__n1/TYPE`. */
function buildFolderPath(type: string, {server, account, stream}: About): string {
  const cluster = toClusterFolder(server)
  const name = toFolderName(server.name)
  if (account === undefined) return `clusters/${cluster}/${name}/${type}`
  const accountFolder = `accounts/${toFolderName(account)}`
  const subfolder = stream === undefined ? 'servers' : `streams/${toFolderName(stream)}/replicas`
  return `${accountFolder}/${subfolder}/${cluster}__${name}/${type}`
}

function buildTags({server, account, stream}: About, more: {[name: string]: string}): Tag[] {
  const tags = {
    account,
    server: server.name,
    cluster: server.cluster || UNCLUSTERED,
    stream,
    ...more,
  }
  return Object.entries(tags).flatMap(([Name, Value]) =>
    Value === undefined ? [] : [{Name, Value}],
  )
}

const TIME_FIELDS = [
  'start',
  'now',
  'uptime',
  'idle',
  'rtt',
  'last_activity',
  'tls_cert_not_after',
  'write_timeout',
]
const ADDRESS_FIELDS = [
  'host',
  'addr',
  'ip',
  'urls',
  'connect_urls',
  'ws_connect_urls',
  'http_host',
  'http_base_path',
  'advertise',
]

/**
 * The string fields to keep, by the name of the object that contains them. Other strings may name
 * an account, user, stream or subject, also in newer servers.
 */
const KEPT: {[object: string]: string[]} = {
  server: ['name', 'host', 'id', 'cluster', 'domain', 'ver', 'tags', 'time'],
  data: [
    'server_id',
    'server_name',
    'name',
    'version',
    'git_commit',
    'go',
    'tags',
    'config_load_time',
    'config_digest',
    'status',
    'error',
    ...ADDRESS_FIELDS,
    ...TIME_FIELDS,
  ],
  cluster: ['name', ...ADDRESS_FIELDS, ...TIME_FIELDS],
  gateway: ['name', ...ADDRESS_FIELDS, ...TIME_FIELDS],
  gateways: ['name', ...ADDRESS_FIELDS],
  leaf: [...ADDRESS_FIELDS, ...TIME_FIELDS],
  remotes: ADDRESS_FIELDS,
  mqtt: ['js_domain', ...ADDRESS_FIELDS, ...TIME_FIELDS],
  websocket: [...ADDRESS_FIELDS, ...TIME_FIELDS],
  config: ['domain', 'store_dir', 'unique_tag'],
  meta: ['name', 'leader', 'peer'],
  snapshot: ['last_time'],
  meta_cluster: ['name', 'leader', 'peer'],
  replicas: ['name', 'peer'],
  routes: ['remote_id', 'remote_name', 'compression', ...ADDRESS_FIELDS, ...TIME_FIELDS],
  connection: [
    'name',
    'kind',
    'type',
    'lang',
    'version',
    'tls_version',
    'tls_cipher_suite',
    ...ADDRESS_FIELDS,
    ...TIME_FIELDS,
  ],
}

/** The text of an answer without the names of accounts, users, streams and subjects. */
export function withoutNames({text}: ServerResponse): string {
  // For the value at `data.cluster.name`, `object` is 'cluster' and `field` is 'name'.
  const strip = (value: unknown, object: string, field: string): unknown => {
    if (typeof value === 'string') {
      if (!Object.hasOwn(KEPT, object) || !KEPT[object]?.includes(field)) return undefined
      // Servers quote the names in their errors.
      return field === 'error' ? value.replace(/'[^']*'|"[^"]*"/g, "'…'") : value
    }

    if (Array.isArray(value)) {
      return value.map((item) => strip(item, object, field)).filter((item) => item !== undefined)
    }
    if (!isObject(value)) return value
    return Object.fromEntries(
      Object.entries(value).map(([name, inner]) => [name, strip(inner, field, name)]),
    )
  }
  return toJson(strip(parseJson(text), '', ''))
}
