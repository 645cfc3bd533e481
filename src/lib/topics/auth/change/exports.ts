import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {quote, quoteForShell} from '#core/base/text.ts'
import {Args, countFlag, Flags, type FlagValues, mayBeEmpty} from '#core/flags/flags.ts'
import {checkSubject, covers, overlap} from '#core/message/subject.ts'
import {type Row, renderRecord} from '#core/output/layout/record.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {checkWebUrl} from '../flags.ts'
import type {Export, Import} from '../jwt/claims.ts'
import {shownTime} from '../show/render.ts'
import {accountArg, findOne} from '../store/select.ts'
import type {Account} from '../store/store.ts'
import {changeAccount} from './change.ts'

/** Length of the longest description or URL that servers accept. */
const MAX_INFO_BYTES = 8192

export const exportFlags = {
  description: Flags.string({
    ...mayBeEmpty,
    helpValue: 'TEXT',
    summary: 'Description of the export',
  }),
  url: Flags.string({...mayBeEmpty, helpValue: 'URL', summary: 'Web page with more information'}),
  'token-position': countFlag({
    helpValue: 'N',
    summary:
      "Position of the token with the importing account's public key: 2 for the second; 0 for none",
  }),
  advertise: Flags.boolean({allowNo: true, summary: 'Advertise the export to other accounts'}),
  activation: Flags.boolean({allowNo: true, summary: 'Require an activation token to import it'}),
}

/** Changes the settings whose flags are given. Empty text clears a setting. */
export function applyExportFlags(exported: Export, flags: FlagValues<typeof exportFlags>): void {
  const {description, url, 'token-position': position, advertise, activation} = flags
  if (url) checkWebUrl('--url', url)
  for (const [flag, text = ''] of Object.entries({description, url})) {
    if (Buffer.byteLength(text) > MAX_INFO_BYTES) {
      throw new UsageError(`--${flag}: the text is too long; the maximum is 8 KiB`)
    }
  }

  if (position && exported.subject.split('.')[position - 1] !== '*') {
    throw new UsageError(
      `--token-position: there is no * at token ${position} of ${quote(exported.subject)}`,
    )
  }

  if (description !== undefined) exported.description = description || undefined
  if (url !== undefined) exported.info_url = url || undefined
  if (position !== undefined) exported.account_token_position = position || undefined
  if (advertise !== undefined) exported.advertise = advertise || undefined
  if (activation !== undefined) exported.token_req = activation || undefined
}

/** Adds an export. It must not overlap with another export of the same type. */
export function withExport(exports: Export[] = [], added: Export): Export[] {
  checkSubject(added.subject, 'SUBJECT', {wildcards: true})
  const other = exports.find(
    ({type, subject}) => type === added.type && overlap(subject, added.subject),
  )
  if (!other) return [...exports, added]

  throw new CliError(
    `the ${other.type} ${quote(other.subject)} is already exported as ${quote(other.name ?? '')}`,
    {
      exitCode: ExitCode.Conflict,
      hint: `${quote(added.subject)} overlaps with it`,
    },
  )
}

/** The subject of an export or import in its own account. Only imports have `account`. */
export const localSubject = (item: Import | Export): string =>
  'account' in item ? item.local_subject || item.subject : item.subject

/** "Shared" means an export or an import. The keys are the fields of an account that list them. */
type Shared = {exports: Export; imports: Import}

export const sharedArgs = {
  subject: Args.string({required: true, description: 'Its subject in this account, or its name'}),
  account: accountArg,
}

/** Finds an export or import by its local subject or its name. */
export const findShared = <K extends keyof Shared>(
  nats: {[kind in K]?: Shared[K][]},
  kind: K,
  wanted: string | undefined,
): Shared[K] =>
  findOne<Shared[K]>(nats[kind] ?? [], wanted, {
    noun: kind.slice(0, -1),
    names: (item) => [localSubject(item), item.name],
    label: (item) => `${localSubject(item)} (${item.name})`,
  })

/**
 * Like `findShared`, but also finds the export `orders.>` for `orders.new`. It then returns a copy
 * with `wanted` as its subject.
 */
export function findExported(nats: {exports?: Export[]}, wanted: string): Export {
  const {exports = []} = nats
  const isNamed = exports.some(({name, subject}) => wanted === name || wanted === subject)
  const wider = isNamed ? [] : exports.filter(({subject}) => covers(subject, wanted))
  const [exported] = wider
  if (!exported) return findShared(nats, 'exports', wanted)

  checkSubject(wanted, 'SUBJECT', {wildcards: true})
  if (wider.length === 1) return {...exported, subject: wanted}
  throw new UsageError(
    `${quote(wanted)} is exported as a stream and as a service`,
    `select the export by name, and pass --subject ${quoteForShell(wanted)}`,
  )
}

export const removeShared = (
  account: Account,
  kind: keyof Shared,
  wanted: string,
  reporter: Reporter,
): Promise<Account> =>
  changeAccount(reporter, account, ({nats}) => {
    const removed = findShared(nats, kind, wanted)
    Object.assign(nats, {[kind]: nats[kind]?.filter((other) => other !== removed)})
  })

export const kindName = (kind: string): string => (kind === 'service' ? 'Service' : 'Stream')

export function renderExport(exported: Export): string {
  const revoked = Object.entries(exported.revocations ?? {}).map(
    ([key, time]): Row => [key, shownTime(time)],
  )
  const rows: Row[] = [
    ['Name', exported.name],
    ['Description', exported.description || undefined],
    ['Kind', kindName(exported.type)],
    ['Info', exported.info_url || undefined],
    ['Subject', exported.subject],
    ['Activation Required', exported.token_req ?? false],
    ['Account Token Position', exported.account_token_position ?? 0],
    ['Advertised', exported.advertise ?? false],
  ]
  return renderRecord(`Export info for ${exported.name} exporting ${exported.subject}`, [
    {title: 'Configuration', rows},
    ...(revoked.length > 0 ? [{title: 'Revocations', rows: revoked}] : []),
  ])
}

/**
 * The exports that let another account read and write the keys of a bucket: services with any
 * number of replies.
 */
export function exportsOfBucket(bucket: string): Export[] {
  const stream = `KV_${bucket}`
  const requests = [
    `STREAM.INFO.${stream}`,
    `STREAM.MSG.GET.${stream}`,
    `DIRECT.GET.${stream}`,
    `DIRECT.GET.${stream}.>`,
    `CONSUMER.CREATE.${stream}`,
    `CONSUMER.CREATE.${stream}.>`,
    `CONSUMER.INFO.${stream}.>`,
    `CONSUMER.MSG.NEXT.${stream}.>`,
    `CONSUMER.DELETE.${stream}.>`,
  ]

  return [...requests.map((request) => `$JS.API.${request}`), `$KV.${bucket}.>`].map((subject) => ({
    name: `KV ${bucket}: ${subject}`,
    subject,
    type: 'service',
    response_type: 'Stream',
  }))
}

/**
 * The imports that belong to `exportsOfBucket`.
 *
 * @param prefix of the JetStream API in the importing account
 * @param account public key of the exporting account
 */
export const importsOfBucket = (bucket: string, prefix: string, account: string): Import[] =>
  exportsOfBucket(bucket).map(({name = '', subject, type}) => ({
    name: `${prefix} ${name}`,
    subject,
    account,
    type,
    local_subject: `${prefix}.${subject.replace(/^\$JS\.API\./, '')}`,
  }))
