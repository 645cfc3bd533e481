import {execFileSync} from 'node:child_process'
import {createHash} from 'node:crypto'
import {writeFileSync} from 'node:fs'
import {copyFile, mkdir, readFile} from 'node:fs/promises'
import {createServer, type Server, type ServerResponse} from 'node:http'
import type {AddressInfo} from 'node:net'
import {join} from 'node:path'
import {onTestFinished} from 'vitest'
import {BINARY, serverVersion} from '#topics/server-run/find.ts'
import {system} from '#topics/server-run/release.ts'
import {temporaryFolder} from '../lifetime.ts'
import {installedServer} from './versions.ts'

/** A release of nats-server in its published format. */
export type Release = {version: string; name: string; archive: Buffer; sums: string}

/** Writes a program that only prints the version of a server. */
export function writeFakeServer(version: string): string {
  const file = join(temporaryFolder(), 'nats-server')
  writeFileSync(file, `#!/bin/sh\necho nats-server: v${version}\n`, {mode: 0o755})
  return file
}

/** Packs an installed server as a release. */
export async function packRelease(binary = installedServer('newest')): Promise<Release> {
  const version = (await serverVersion(binary))!
  const name = `nats-server-v${version}-${system()}`
  const folder = temporaryFolder()
  await mkdir(join(folder, name))
  await copyFile(binary, join(folder, name, BINARY))

  execFileSync('tar', [
    '-C',
    folder,
    '--use-compress-program=gzip -1',
    '-cf',
    join(folder, 'archive'),
    name,
  ])

  const archive = await readFile(join(folder, 'archive'))
  const digest = createHash('sha256').update(archive).digest('hex')
  return {
    version,
    name: `${name}.tar.gz`,
    archive,
    sums: `${'0'.repeat(64)}  another.zip\n${digest}  ${name}.tar.gz\n`,
  }
}

export type ReleaseServer = {
  url: string
  /** The requested paths. */
  requests: string[]
}

/** Serves releases over HTTP, the first as the latest. `send` may replace the archive. */
export async function serveRelease(
  served: Release | Release[],
  send = (response: ServerResponse, archive: Buffer): unknown => response.end(archive),
): Promise<ReleaseServer> {
  const releases = [served].flat()
  const requests: string[] = []
  const server: Server = createServer((request, response) => {
    const path = request.url!
    requests.push(path)
    const {version, name, archive, sums} =
      releases.find((release) => path.includes(`/v${release.version}/`)) ?? releases[0]!
    if (path === '/latest') response.writeHead(302, {location: `/tag/v${version}`}).end()
    else if (path === `/download/v${version}/SHA256SUMS`) response.end(sums)
    else if (path === `/download/v${version}/${name}`) send(response, archive)
    else response.writeHead(404).end()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => {
    server.close()
    server.closeAllConnections()
  })
  return {url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests}
}
