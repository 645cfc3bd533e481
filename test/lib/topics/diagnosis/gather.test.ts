import {join} from 'node:path'
import {expect, test} from 'vitest'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {SILENT} from '#core/output/reporter.ts'
import {type ServerInfo, STOPPED} from '#core/system-api/answer.ts'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'
import {ArchiveFile} from '#topics/diagnosis/audit/archive-file.ts'
import {type Gathering, gather} from '#topics/diagnosis/audit/gather.ts'

const SERVER = {name: 'S1', id: 'ID', cluster: '', ver: '2.15.0'} as ServerInfo
const SCOPE = {
  'server-endpoints': true,
  'server-profiles': false,
  'account-endpoints': false,
  streams: false,
  consumers: false,
  details: false,
}

/** Gathers from a responder that ignores some kinds of requests. Without a list, there is none. */
async function gatherFrom(ignored?: string[]) {
  const {url} = await startServer()
  const nc = await openConnection(resolveSettings({server: url}, {}), {reporter: SILENT})
  atEnd(() => closeConnection(nc))

  const asked: string[] = []
  if (ignored) {
    nc.subscribe('$SYS.REQ.SERVER.ID.*', {
      callback(_, request) {
        const kind = request.subject.split('.').at(-1)!
        asked.push(kind)
        if (!ignored.includes(kind)) request.respond(JSON.stringify({server: SERVER, data: {}}))
      },
    })
  }

  const gathering: Gathering = {
    nc,
    archive: new ArchiveFile(join(temporaryFolder(), 'audit.zip')),
    settings: {scope: SCOPE, profiles: [], cpuDuration: 0, pageSize: 10},
    timeout: 1000,
    problems: [],
    notes: new Set(),
    reporter: SILENT,
  }
  await gather(gathering, [SERVER], new AbortController().signal, () => {})
  await gathering.archive.finish()
  return {asked, problems: gathering.problems}
}

test('a server is asked until it leaves two questions in a row unanswered', async () => {
  const {asked, problems} = await gatherFrom(['VARZ', 'ROUTEZ', 'GATEWAYZ'])
  expect(asked).toEqual(['VARZ', 'EXPVARZ', 'ROUTEZ', 'GATEWAYZ'])
  expect(problems).toMatchObject([{artifact: 'variables'}, {artifact: 'routes'}, {silent: true}])
})

test('a server that has stopped is reported once', async () => {
  expect((await gatherFrom()).problems).toEqual([{server: 'S1', problem: STOPPED, silent: true}])
})
