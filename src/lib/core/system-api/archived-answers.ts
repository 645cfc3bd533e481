// An archive does not have a stored response for every question. These functions build the missing
// ones from other files.

import type {Integer} from '#core/base/integers.ts'
import {isObject, type Json, toJson, tryJson} from '#core/base/json.ts'
import {isFault, readAnswer, type ServerInfo, type ServerResponse} from './answer.ts'
import {toFolderName} from './archive-format.ts'
import {fitToModel} from './conform.ts'
import {type EndpointKind, REQUEST_KINDS} from './servers.ts'

/** Where an archive has the data of an account. */
type AccountLocation = {
  /** Such as `capture/accounts/APP/servers/`. */
  folder: string
  /** Such as `account_connections`. */
  file: string
  /**
   * Converts such a file to the response of a server. Returns undefined if it has no data of the
   * account.
   */
  toResponse?: (text: string) => string | undefined
}

/** Where an archive has the responses about an account. The Go client writes the same files. */
export function locateAccountAnswers(kind: EndpointKind, account: string): AccountLocation {
  const folder = `capture/accounts/${toFolderName(account)}/servers/`
  switch (kind) {
    case 'ACCOUNTZ':
      // The file has the response to `$SYS.REQ.ACCOUNT.APP.INFO`, which is the account only.
      return {
        folder,
        file: 'account_info',
        toResponse: createDataConverter((data) => ({
          system_account: data.is_system ? account : '',
          account_detail: data,
        })),
      }
    case 'JSZ':
      // The file of the account has totals, but no streams.
      return {
        folder: 'capture/clusters/',
        file: REQUEST_KINDS.JSZ.file,
        toResponse: createDataConverter((data) => selectAccount(data, account)),
      }
    case 'CONNZ':
      // In archives of the Go client, connections do not name their account.
      return {
        folder,
        file: 'account_connections',
        toResponse: createDataConverter((data) => withAccount(data, account)),
      }
    default:
      return {folder, file: `account_${REQUEST_KINDS[kind].file}`}
  }
}

function selectAccount(data: Json, account: string): Json | undefined {
  const details = fitToModel(data.account_details, [{name: '', id: ''}])
  const own = details.filter(({name, id}) => name === account || id === account)
  return own.length > 0 ? {...data, account_details: own} : undefined
}

const readConnections = (data: Json) => fitToModel(data.connections, [{}]) as Json[]

const withAccount = (data: Json, account: string): Json => ({
  ...data,
  connections: readConnections(data).map((connection) => ({account, ...connection})),
})

/**
 * Returns a function that applies `change` to the data in the text of a response. A response
 * without data is kept, and one for which `change` returns undefined is dropped.
 */
const createDataConverter = (change: (data: Json) => Json | undefined) => (text: string) => {
  const answer = tryJson(text)
  if (!isObject(answer) || !isObject(answer.data)) return text
  const data = change(answer.data)
  return data && toJson({...answer, data})
}

/** The connections of a server, by their ids. */
type ServerConnections = {server: ServerInfo; data: Json; connections: Map<Integer, Json>}

/**
 * Merges the CONNZ responses of each server into one. In archives of the Go client, connections do
 * not name their account, and some are missing. The files of each account supply both.
 *
 * @param ofAccounts is called only if a connection lacks its account, or no server has a response
 */
export async function* mergeArchivedConnections(
  ofServers: AsyncIterable<string>,
  ofAccounts: () => AsyncIterable<{account: string; text: string}>,
): AsyncIterable<string> {
  const servers = new Map<string, ServerConnections>()
  const add = ({server, data}: ServerResponse, account?: string) => {
    const key = server.id || server.name
    const known = servers.getOrInsert(key, {server, data, connections: new Map()})

    for (const connection of readConnections(data)) {
      const cid = fitToModel(connection.cid, 0 as Integer)
      known.connections.set(cid, {
        ...known.connections.get(cid),
        ...connection,
        ...(account && {account}),
      })
    }
  }

  // Faults are passed on at once. Responses are collected, so that each server gets only one.
  let allNameTheirAccount = true
  for await (const text of ofServers) {
    const answer = readAnswer(text)
    if (isFault(answer)) yield text
    else add(answer)
    allNameTheirAccount &&=
      isFault(answer) || readConnections(answer.data).every(({account}) => account)
  }

  if (!allNameTheirAccount || servers.size === 0) {
    for await (const {account, text} of ofAccounts()) {
      const answer = readAnswer(text)
      if (!isFault(answer)) add(answer, account)
    }
  }

  for (const {server, data, connections} of servers.values()) {
    yield toJson({
      server,
      data: {...data, num_connections: connections.size, connections: [...connections.values()]},
    })
  }
}
