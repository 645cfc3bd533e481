import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {toId} from '#core/base/key-ids.ts'
import {quote} from '#core/base/text.ts'
import {Flags, type FlagValues, textOrNoneFlag} from '#core/flags/flags.ts'
import {checkSubject, covers, overlap} from '#core/message/subject.ts'
import {type Row, renderRecord} from '#core/output/layout/record.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {insertHashes} from '../jwt/account-hash.ts'
import type {ActivationClaims, Claims, Export, Import} from '../jwt/claims.ts'
import {NOT_VERIFIED, signJwt} from '../jwt/jwt.ts'
import {kindOfKey} from '../jwt/nkeys.ts'
import {
  type Account,
  findPlainSigner,
  ignoreBroken,
  listAccounts,
  readOutsideJwt,
} from '../store/store.ts'
import {kindName, localSubject} from './exports.ts'

/*
 * An import gives an account, the importer, a stream or service that another account, the source,
 * exports. `Import.account` is the public key of the source. An export can restrict its importers
 * in two ways. It can require an activation token, which is a JWT that the source signs for one
 * importer. Or it can have a token position: the place in the subject for the importer's key.
 */

export const importFlags = {
  local: textOrNoneFlag('SUBJECT', 'Subject in the importing account (default: the same)'),
  share: Flags.boolean({
    allowNo: true,
    summary: 'Share connection details with the service, for latency measurements',
  }),
  traceable: Flags.boolean({allowNo: true, summary: 'Allow message tracing across the accounts'}),
}

/** Changes the settings whose flags are given. */
export function applyImportFlags(
  imported: Import,
  {local, share, traceable}: FlagValues<typeof importFlags>,
): void {
  if (share !== undefined && imported.type === 'stream') {
    throw new UsageError('--share applies only to services')
  }
  if (traceable !== undefined && imported.type === 'service') {
    throw new UsageError('--traceable applies only to streams')
  }

  if (local !== undefined) imported.local_subject = local
  if (share !== undefined) imported.share = share || undefined
  if (traceable !== undefined) imported.allow_trace = traceable || undefined
}

/**
 * Finds the account to import from by its name or public key. `source` is undefined if the account
 * is not stored.
 */
export function findSourceAccount(
  account: Account,
  wanted: string,
): {key: string; source?: Account} {
  const source = listAccounts(account.operator).find(
    ({name, claims}) => name === wanted || claims.sub === toId(wanted),
  )
  const key = source?.claims.sub ?? toId(wanted)
  if (kindOfKey(key) !== 'account') {
    throw new UsageError(
      `--source: ${quote(wanted)} is not an account of operator ${account.operator.name}, and not a public key`,
    )
  }
  if (key === account.claims.sub) {
    throw new UsageError('--source: an account cannot import from itself')
  }

  return {key, source}
}

/**
 * Adapts an import to the export of the other account, if that is stored: inserts the public key of
 * the importing account, and creates a required activation token.
 *
 * @param activationToken one that the user has given, which is checked and used instead
 */
export function completeImport(
  account: Account,
  wanted: Import,
  source?: Account,
  activationToken?: string,
): Import {
  const imported = {...wanted}
  const importerKey = account.claims.sub
  const expandedSubject = insertHashes(wanted.subject, importerKey, wanted.account)
  const exported = source && findMatchingExport(source, {...wanted, subject: expandedSubject})
  // Servers do not replace functions such as `{{account-hash()}}` in an activation token.
  if (exported?.token_req) imported.subject = expandedSubject

  if (exported?.account_token_position) {
    checkTokenPosition(expandedSubject, exported.account_token_position, importerKey)
    const subjectTokens = imported.subject.split('.')
    subjectTokens[exported.account_token_position - 1] = importerKey
    imported.subject = subjectTokens.join('.')
  }

  if (activationToken !== undefined) {
    imported.token = checkActivation(activationToken, imported, importerKey)
  } else if (source && exported?.token_req) {
    imported.token = signActivation(source, imported, importerKey)
  }

  checkCycle(account, imported)
  return imported
}

/** @throws UsageError if no export of the import's type covers its subject */
function findMatchingExport(source: Account, {account: sourceKey, subject, type}: Import): Export {
  const exports = source.claims.nats.exports ?? []
  const covering = exports.filter((one) => covers(insertHashes(one.subject, sourceKey), subject))
  const match = covering.find((exported) => exported.type === type)
  if (match) return match

  const wrongTypeHint =
    type === 'stream' ? 'it is a service: add --service' : 'it is a stream: leave out --service'
  const hint = covering.length
    ? wrongTypeHint
    : `it exports ${exports.map((exported) => exported.subject).join(', ') || 'nothing'}`
  throw new UsageError(`account ${source.name} does not export the ${type} ${quote(subject)}`, hint)
}

/** @param position of the token that must be `*` or the importer's key; the first is 1 */
function checkTokenPosition(subject: string, position: number, importerKey: string): void {
  const token = subject.split('.')[position - 1]
  if (token === '*' || token === importerKey) return
  throw new UsageError(
    `token ${position} of ${quote(subject)} must be the public key of the importing account`,
    `set that token to * or ${importerKey}`,
  )
}

/** @param exp seconds since 1970 */
export function signActivation(
  source: Account,
  {name, subject, type}: Import | Export,
  importerKey: string,
  exp?: number,
): string {
  const {sub} = source.claims
  const signer = findPlainSigner(source)
  const issuer = signer.getPublicKey() === sub ? {} : {issuer_account: sub}
  return signJwt<ActivationClaims>(
    {
      name,
      iss: '',
      sub: importerKey,
      exp,
      nats: {type: 'activation', subject, kind: type, ...issuer},
    },
    signer,
  )
}

/** What an activation token allows: the import, and the public key of the importing account. */
export function readActivation(
  text: string,
  reporter: Reporter,
): {allowed: Import; importer: string} {
  const {claims, isVerified} = readOutsideJwt<ActivationClaims>(text, '--activation', 'activation')
  if (!isVerified) reporter.warn(`--activation: ${NOT_VERIFIED}. The servers check it`)
  const {name, iss, sub, nats} = claims
  const {subject, kind: type, issuer_account: account = iss} = nats
  return {allowed: {name: name || subject, subject, account, type}, importer: sub}
}

function checkActivation(text: string, imported: Import, importerKey: string): string {
  const {jwt, claims} = readOutsideJwt<ActivationClaims>(text, '--activation', 'activation')
  const problem = findActivationProblem(claims, imported, importerKey)
  if (problem) throw new UsageError(`--activation: the token ${problem}`)
  return jwt
}

function findActivationProblem(
  {iss, sub, exp, nats}: Claims<ActivationClaims>,
  {account, subject, type}: Import,
  importerKey: string,
): string | undefined {
  if (sub !== importerKey) return 'is for another account'
  if ((nats.issuer_account ?? iss) !== account) return 'was not issued by the account of --source'
  if (nats.kind !== type) return `is for a ${nats.kind}`
  if (!covers(nats.subject, subject)) return `is for ${quote(nats.subject)}`
  if (exp && Number(exp) * 1000 < Date.now()) return 'has expired'
  return undefined
}

/**
 * Refuses an import of subjects that the account itself exports, directly or through other
 * accounts.
 */
export function checkCycle(account: Account, imported: Import): void {
  const accounts = new Map(listAccounts(account.operator).map((one) => [one.claims.sub, one]))
  const visited = new Set<string>()
  const follow = ({account: key, subject, type}: Import, path: string[]): void => {
    const source = accounts.get(key)
    if (!source || visited.has(`${key} ${subject}`)) return

    visited.add(`${key} ${subject}`)
    const names = [...path, source.name]
    if (key === account.claims.sub && overlap(subject, localPattern(imported))) {
      throw new UsageError(`the import would create a cycle: ${names.join(' from ')}`)
    }

    for (const next of source.claims.nats.imports ?? []) {
      if (next.type === type && overlap(localPattern(next), subject)) follow(next, names)
    }
  }

  follow(imported, [account.name])
}

/**
 * Checks a local subject as servers do: it uses each `*` of the subject once, as `*` or `$1`, and
 * ends with `>` if the subject does.
 */
export function checkRenaming(subject: string, local: string): void {
  checkSubject(local, '--local', {wildcards: true})
  const hasFullWildcard = (text: string) => text.split('.').at(-1) === '>'
  if (hasFullWildcard(subject) !== hasFullWildcard(local)) {
    throw new UsageError(
      `--local ${quote(local)} and ${quote(subject)} do not match: only one of them ends with >`,
    )
  }

  const wildcards = subject.split('.').filter((token) => token === '*')
  let stars = 0
  const usedPositions = local.split('.').flatMap((token) => {
    if (token === '*') return ++stars
    return /^\$[+-]?\d+$/.test(token) ? Number(token.slice(1)) : []
  })
  if (
    usedPositions.length !== wildcards.length ||
    wildcards.some((_, i) => !usedPositions.includes(i + 1))
  ) {
    throw new UsageError(
      `--local ${quote(local)} must use each * of ${quote(subject)} once`,
      'write * for each wildcard, or $1, $2 … to change their order',
    )
  }
}

/** The local subject of an import, with `*` for `$1`. */
const localPattern = (imported: Import) =>
  localSubject(imported).replace(/(?<=^|\.)\$\d+(?=\.|$)/g, '*')

const overlapsLocally = (a: Import, b: Import) => overlap(localPattern(a), localPattern(b))

/** The warning if the requests for a service also go to a service of another account. */
export function describeSharedService(imports: Import[] = [], added: Import): string | undefined {
  const other = imports.find(
    (one) => one.type === 'service' && one.account !== added.account && overlapsLocally(one, added),
  )
  if (added.type !== 'service' || !other) return undefined
  return `requests on ${quote(localSubject(added))} also go to the account of the import ${quote(other.name ?? '')}. Servers before 2.11.15 and 2.12.6 reject this; --local gives the import another subject`
}

/** Adds an import, whose name must be new among those from the same account. */
export function withImport(imports: Import[] = [], added: Import): Import[] {
  checkImport(imports, added)
  refuseImported(listSiblings(imports, added).find(({name}) => name === added.name))
  return [...imports, added]
}

/**
 * Checks the subjects of an import, also against the other imports of its type and source. It
 * refuses services whose local subjects overlap, and a stream subject that is imported twice. Two
 * streams may share a local subject, unless their subjects in the source overlap too. Names may
 * repeat: nsc names each import after its subject.
 */
export function checkImport(others: Import[] = [], imported: Import): void {
  checkSubject(imported.subject, 'SUBJECT', {wildcards: true})
  checkRenaming(imported.subject, localSubject(imported))
  const conflicts = (other: Import) =>
    imported.type === 'service'
      ? overlapsLocally(other, imported)
      : other.subject === imported.subject ||
        (overlapsLocally(other, imported) && overlap(other.subject, imported.subject))

  refuseImported(listSiblings(others, imported).find(conflicts))
}

/** The imports of the same type from the same account. */
const listSiblings = (imports: Import[], {type, account}: Import): Import[] =>
  imports.filter((other) => other.type === type && other.account === account)

function refuseImported(other: Import | undefined): void {
  if (!other) return
  throw new CliError(
    `the ${other.type} ${quote(localSubject(other))} is already imported as ${quote(other.name ?? '')}`,
    {
      exitCode: ExitCode.Conflict,
      hint: 'choose another name and another --local subject, or change that import',
    },
  )
}

/** @param source the name of the exporting account, if it is stored */
export function renderImport(imported: Import, source?: string): string {
  const {name = '', account, subject, type, share, allow_trace, token} = imported
  const rows: Row[] = [
    ['Name', name],
    ['From Account', source ? `${source} (${account})` : account],
    ['Local Subject', localSubject(imported)],
    ['Kind', kindName(type)],
    ['Remote Subject', subject],
    ['Activation Token', token ? 'yes' : undefined],
    ['Sharing Connection Info', share ?? false],
    ['Allows Message Tracing', type === 'stream' ? (allow_trace ?? false) : undefined],
  ]

  const headline = `Import info for import "${name}" importing "${localSubject(imported)}"`
  return renderRecord(headline, [{title: 'Configuration', rows}])
}

/** The name of the exporting account, if it is stored. */
export const sourceName = (account: Account, {account: key}: Import): string | undefined =>
  listAccounts(account.operator, ignoreBroken).find(({claims}) => claims.sub === key)?.name
