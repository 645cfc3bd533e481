// What `server generate` needs to know before it fills in a template: the addresses of the servers,
// their certificate, and their operator.

import {constants} from 'node:fs'
import {access} from 'node:fs/promises'
import {UsageError} from '#core/base/errors.ts'
import {quote, quoteForShell} from '#core/base/text.ts'
import {askChoice, askText} from '#core/output/prompt/ask.ts'
import {canAsk} from '#core/output/prompt/questions.ts'
import type {Reporter} from '#core/output/reporter.ts'

type PlannedServer = {name: string; host: string; port: number}

/**
 * Gives a name and an address to each server. With one host, the servers get consecutive ports.
 * With a host for each, they all get the same port.
 *
 * @param suffixes one for each server, which is appended to `name`
 */
export function planServers(
  suffixes: [string, ...string[]],
  name: string,
  {hosts = '127.0.0.1', port = 4222}: {hosts?: string; port?: number},
): [PlannedServer, ...PlannedServer[]] {
  if (!/^[\w-]+$/.test(name)) {
    throw new UsageError(`--name: ${quote(name)} is invalid: use only letters, digits, - and _`)
  }

  const hostList = hosts.split(',').map((host) => host.trim())
  const invalid = hostList.find((host) => !/^[\w.-]+$/.test(host))
  if (invalid !== undefined) {
    throw new UsageError(`--hosts: ${quote(invalid)} is not a host name or IPv4 address`)
  }
  if (hostList.length !== 1 && hostList.length !== suffixes.length) {
    throw new UsageError(
      `--hosts: ${hostList.length} hosts for ${suffixes.length} servers; give one, or one for each`,
    )
  }

  const planServer = (suffix: string, i: number): PlannedServer => {
    const address =
      hostList.length === 1 ? {host: hosts.trim(), port: port + i} : {host: hostList[i]!, port}
    return {name: name + suffix, ...address}
  }

  const [first, ...others] = suffixes
  return [planServer(first, 0), ...others.map((suffix, i) => planServer(suffix, i + 1))]
}

type TlsFiles = {cert?: string; key?: string; ca?: string}

/**
 * For the template `tls`, prompts for a missing certificate and key, and checks that the files can
 * be read. Other templates accept no such files.
 */
export async function chooseTlsFiles(
  template: string,
  {cert, key, ca}: TlsFiles,
): Promise<TlsFiles> {
  if (template !== 'tls') {
    if (cert ?? key ?? ca) {
      throw new UsageError('--cert, --key and --ca can only be used with the template "tls"')
    }
    return {}
  }

  const files = {
    cert: cert ?? (await askText('Certificate of the server', '--cert')),
    key: key ?? (await askText('Key of that certificate', '--key')),
    ca,
  }

  for (const [flag, file] of Object.entries(files)) {
    if (file === undefined) continue
    await access(file, constants.R_OK).catch(() => {
      throw new UsageError(`--${flag}: cannot read the file ${quote(file)}`)
    })
  }

  return files
}

/** The value of the last choice in the prompt. No operator has this name. */
const NEW_OPERATOR = ''

/**
 * Returns the name of the stored operator that the server is for: that of --operator, or the one
 * that the user picks. Returns undefined if a new operator is to be created instead.
 */
export async function chooseStoredOperator(
  reporter: Reporter,
  flags: {operator?: string; force?: boolean},
): Promise<string | undefined> {
  if (flags.operator !== undefined) return flags.operator

  const {ignoreBroken, listOperators} = await import('#topics/auth/store/store.ts')
  const {selectedOperator} = await import('#topics/auth/store/select.ts')
  const names = listOperators(ignoreBroken).map(({name}) => name)
  const suggested = names.find((name) => name === selectedOperator()) ?? names[0]
  if (suggested === undefined) return undefined

  if (flags.force || !canAsk({needsStderr: true})) {
    reporter.notice(
      `Creating a new operator; to use the one in the store, give --operator ${quoteForShell(suggested)}`,
    )
    return undefined
  }

  const choices = [
    ...names.map((name) => ({name: `${name}, from the store`, value: name})),
    {name: 'A new one, which does not accept the users in the store', value: NEW_OPERATOR},
  ]
  const answer = await askChoice('Operator', '--operator', choices, suggested)
  return answer === NEW_OPERATOR ? undefined : answer
}

/** The part of a configuration that accepts the users of a stored operator. */
export async function renderStoredOperator(
  reporter: Reporter,
  name: string,
  flags: {'mem-resolver'?: boolean},
): Promise<string> {
  const {chooseOperator} = await import('#topics/auth/store/select.ts')
  const {listAccounts} = await import('#topics/auth/store/store.ts')
  const {serverConfig, untrustedAccounts} = await import('#topics/auth/resolver/server-config.ts')
  const operator = await chooseOperator(reporter, name)
  const accounts = listAccounts(operator)
  for (const problem of untrustedAccounts(accounts)) reporter.inform(problem)
  if (flags['mem-resolver']) return serverConfig(operator, accounts)

  const quotedResolverFolder = '"./jwt"'
  return serverConfig(operator, accounts, quotedResolverFolder)
}
