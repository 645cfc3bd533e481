import type {GoCompatibility} from '#core/base/compat.ts'
import {ExitCode} from '#core/base/errors.ts'
import {parseJson, toJson} from '#core/base/json.ts'
import {NatsCommand} from '#core/command.ts'
import {countArg, countFlag, type FlagValues, textOrNoneFlag} from '#core/flags/flags.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {write} from '#core/output/stdout.ts'
import type {ServerResponse} from '#core/system-api/answer.ts'
import {selection, sourceFlags} from '#core/system-api/flags.ts'
import {
  describeUnchecked,
  type EndpointKind,
  REQUEST_KINDS,
  requireAllServers,
  type ServerSelection,
} from '#core/system-api/servers.ts'
import type {ServerAnswer} from './answers.ts'

export const responseCountArg = countArg({
  description: 'Print the responses of the first N servers instead of all',
})

/** For responses with a paged list. */
export const pagedFlags = {
  // For other commands, --host selects a server by its name.
  name: textOrNoneFlag('NAME', 'Only the server with this name'),
  host: textOrNoneFlag('HOST', 'Only servers that listen on this host name or address'),
  cluster: selection.cluster,
  tags: selection.tags,
  limit: countFlag({summary: 'Print one page with this many entries instead of the whole list'}),
  offset: countFlag({summary: 'Print one page, starting at this entry (the first is 0)'}),
  ...sourceFlags,
}

const ignoredFlag = {
  hidden: true,
  summary: 'Accepted for compatibility, without effect: these responses have no pages',
}
/** For all other responses. */
export const serverRequestFlags = {
  ...pagedFlags,
  limit: countFlag(ignoredFlag),
  offset: countFlag(ignoredFlag),
}

export type RequestFlags = FlagValues<typeof pagedFlags>

export const toServerSelection = ({name, host, cluster, tags}: RequestFlags): ServerSelection => ({
  name,
  host,
  cluster,
  tags,
})

export function warnOfPages({limit, offset}: RequestFlags, reporter: Reporter): void {
  if ((limit ?? offset) !== undefined) {
    reporter.inform('--limit and --offset have no effect: these responses are not paged')
  }
}

type Request = {
  options?: object
  /** The number of servers whose responses are printed; 0 or undefined for all. */
  wait?: number
  /** Selects the responses to print. */
  wanted?: (answer: ServerResponse) => boolean
}

/** Base of the commands of `server request`, which print the response of each server. */
export abstract class ServerRequest<Data> extends NatsCommand<ServerAnswer<Data>> {
  static override goClient: GoCompatibility = {successes: [ExitCode.Partial, ExitCode.NotFound]}

  /** Prints each response unchanged, on one line, as it arrives. */
  protected async request(
    kind: EndpointKind,
    flags: RequestFlags,
    {options = {}, wait, wanted}: Request = {},
  ): Promise<void> {
    const {limit, offset} = flags
    const isPaged = 'list' in REQUEST_KINDS[kind]
    if (!isPaged) warnOfPages(flags, this.reporter)
    const given = Object.entries({...options, limit, offset}).filter(
      ([, value]) => value !== undefined,
    )

    const question = {
      kind,
      options: Object.fromEntries(given),
      select: toServerSelection(flags),
      // With a filter, more servers may have to respond.
      expect: wanted ? undefined : wait || undefined,
      onePage: isPaged && (limit !== undefined || offset !== undefined),
    }

    const servers = await this.servers(flags, 'either')
    const printed = new Set<string>()
    const {faults, unchecked} = await servers.ask(question, (answer) => {
      const {id} = answer.server
      if (wanted?.(answer) === false || (wait && printed.size >= wait && !printed.has(id))) return
      printed.add(id)
      // Archives may have indented JSON.
      const {text} = answer
      write(`${text.includes('\n') ? toJson(parseJson(text)) : text}\n`)
    })
    for (const warning of describeUnchecked(unchecked)) this.inform(warning)
    // The responses are printed already, so the error carries no result.
    requireAllServers(undefined, faults, printed.size)
  }
}

/** The headings in the help of requests with many flags. */
export const serverRequestGroups = {
  Filtering: [
    'account',
    'filter-cid',
    'filter-state',
    'filter-user',
    'filter-account',
    'filter-subject',
    'filter-empty',
    'leader',
    'stream-leader',
  ],
  'Adding details': ['subscriptions', 'accounts', 'streams', 'consumer', 'config', 'raft', 'all'],
  'Sorting and paging': ['sort', 'limit', 'offset'],
  'Choosing servers': ['name', 'host', 'cluster', 'tags', 'archive', 'monitor'],
}
