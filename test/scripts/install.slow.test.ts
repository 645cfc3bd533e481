import {execFileSync} from 'node:child_process'
import {createHash, randomUUID} from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import {createServer, type RequestListener, type Server} from 'node:http'
import {createServer as createSecureServer} from 'node:https'
import type {AddressInfo} from 'node:net'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {parse} from 'yaml'
import {PARENT_VARIABLE} from '#core/connection/parent.ts'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {nats, startProgram} from '#support/run/cli.ts'
import {installedServer} from '#support/servers/versions.ts'
import {needProgram} from '#support/tools/needs.ts'
import {findProgram} from '#support/tools/programs.ts'

const PROGRAM = `#!/bin/sh\nexec '${process.execPath}' '${join(ROOT, 'bin', 'nats.js')}' "$@"\n`
const SYSTEM = `${process.platform}-${process.arch === 'x64' ? 'amd64' : process.arch}`

/**
 * Serves two releases with this program, as GitHub does.
 *
 * @returns their URL
 */
async function serveReleases({damaged = false, program = PROGRAM} = {}): Promise<string> {
  needProgram('curl', 'wget')
  const files = new Map<string, Buffer>()
  for (const version of ['1.0.0', '1.1.0']) {
    const folder = temporaryFolder()
    const name = `nats-${version}-${SYSTEM}`
    mkdirSync(join(folder, name))
    writeFileSync(join(folder, name, 'nats'), program, {mode: 0o755})

    const archive = execFileSync('tar', ['-C', folder, '-czf', '-', name])
    const digest = createHash('sha256').update(archive).digest('hex')
    const sums = Buffer.from(
      `${'0'.repeat(64)}  nats-${version}-other-amd64.tar.gz\n${digest}  ${name}.tar.gz\n`,
    )
    if (damaged) archive[archive.length >> 1]! ^= 1
    files.set(`/download/v${version}/${name}.tar.gz`, archive)
    files.set(`/download/v${version}/SHA256SUMS`, sums)
    files.set('/latest/download/SHA256SUMS', sums)
  }

  const server = createServer((request, response) => {
    const file = files.get(request.url!)
    if (file) response.end(file)
    else response.writeHead(404).end()
  })
  return `http://127.0.0.1:${await listen(server)}`
}

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  atEnd(() => server.close())
  return (server.address() as AddressInfo).port
}

/** Runs the script in an empty HOME, with `~/.local/bin` in PATH. */
async function install(url: string, env: Record<string, string> = {}, args: string[] = []) {
  const home = temporaryFolder()
  const folder = join(home, '.local', 'bin')
  const variables = {NATS_RELEASES: url, PATH: `${folder}:${process.env.PATH}`, ...env}
  const run = () =>
    startProgram('sh', [join(ROOT, 'install.sh'), ...args], {home, env: variables}).whole()
  return {...(await run()), run, folder, path: join(folder, 'nats')}
}

test('install.sh installs the newest release in a folder of PATH, and says how to undo this', async () => {
  const {stdout, stderr, code, path} = await install(await serveReleases())
  expect({stdout, stderr, code}).toEqual({
    stdout: `Installed nats 1.1.0 as ${path}. To undo this: rm '${path}'\n`,
    stderr: '',
    code: 0,
  })
  expect(execFileSync(path, ['--version'], {encoding: 'utf8'})).toMatch(/^v\d/)
})

test.each(['curl', 'wget'])(
  'with %s, it follows a redirect unless that drops TLS',
  async (tool) => {
    needProgram(tool)
    const releases = await serveReleases()
    const authority = await certificateAuthority()
    const {cert, key} = await authority.issue('mirror')
    const redirect: RequestListener = ({url}, response) =>
      response.writeHead(302, {location: releases + url}).end()
    const secure = createSecureServer({cert: readFileSync(cert), key: readFileSync(key)}, redirect)

    const tools = temporaryFolder()
    const others =
      'sh sed grep uname mktemp rm mv mkdir tar gzip cut head cat dirname sha256sum shasum'
    for (const name of [tool, ...others.split(' ')]) {
      const program = findProgram(name)
      if (program) symlinkSync(program, join(tools, name))
    }
    const WGETRC = join(tools, 'wgetrc')
    writeFileSync(WGETRC, `ca_certificate = ${authority.ca}\n`)
    const env = {PATH: tools, WGETRC, CURL_CA_BUNDLE: authority.ca}

    const refused = await install(`https://localhost:${await listen(secure)}`, env)
    expect(refused).toMatchObject({code: 1, stderr: expect.stringMatching(/"http"|to http:/)})
    expect(existsSync(refused.path)).toBe(false)
    const plain = await install(`http://127.0.0.1:${await listen(createServer(redirect))}`, env)
    expect(plain).toMatchObject({code: 0, stderr: ''})
  },
)

test('install.sh keeps every other program that has its name, and replaces only its own', async () => {
  const {run, folder, path} = await install(await serveReleases())
  writeFileSync(path, 'the Go client')
  expect((await run()).stdout).toBe(
    `Installed nats 1.1.0 as ${path}. To undo this: mv '${path}.old' '${path}'\n` +
      `The program that had this name is now ${path}.old. To use both: mv -i '${path}.old' '${path}-go'\n`,
  )

  const replaced = `Installed nats 1.1.0 as ${path}, in place of the earlier installation.\n`
  expect((await run()).stdout).toBe(replaced)
  writeFileSync(path, `\0another version of this program, which contains ${PARENT_VARIABLE}\0`)
  expect((await run()).stdout).toBe(replaced)

  writeFileSync(path, 'a newer Go client')
  await run()
  rmSync(path)
  symlinkSync('missing', path)
  await run()

  expect(readdirSync(folder)).toEqual(['nats', 'nats.old', 'nats.old.2', 'nats.old.3'])
  expect(readFileSync(path, 'utf8')).toBe(PROGRAM)
  expect(readFileSync(`${path}.old`, 'utf8')).toBe('the Go client')
  expect(readFileSync(`${path}.old.2`, 'utf8')).toBe('a newer Go client')
  expect(readlinkSync(`${path}.old.3`)).toBe('missing')
})

test.each([
  ['exit 126', 'noexec; set TMPDIR'],
  ['ulimit -c 0; kill -ILL $$', 'this processor lacks instructions'],
  ['exit 127', 'libstdc++'],
])('install.sh says why a program ends with "%s"', async (line, reason) => {
  const {stderr, code, path} = await install(await serveReleases({program: `#!/bin/sh\n${line}\n`}))
  expect(stderr).toContain(reason)
  expect({code, exists: existsSync(path)}).toEqual({code: 1, exists: false})
})

test.each(['latest', ''])(
  'install.sh installs the newest release for NATS_VERSION=%s',
  async (version) => {
    const {stdout} = await install(await serveReleases(), {NATS_VERSION: version})
    expect(stdout).toContain('Installed nats 1.1.0 ')
  },
)

test.each([[['1.0.0']], [['--dir', 'bin']], [['--help', '-x']], [['']]])(
  'install.sh refuses %j',
  async (args) => {
    const {stdout, stderr, code, path} = await install(await serveReleases(), {}, args)
    expect(stderr).toMatch(/^install\.sh: unknown argument: .*\n\nUsage: /)
    expect({stdout, code, exists: existsSync(path)}).toEqual({stdout: '', code: 2, exists: false})
  },
)

test('install.sh --help lists the variables, and installs nothing', async () => {
  const {stdout, stderr, code, path} = await install(await serveReleases(), {}, ['--help'])
  expect(stdout).toMatch(/^Usage: .*NATS_INSTALL_DIR/s)
  expect({stderr, code, exists: existsSync(path)}).toEqual({stderr: '', code: 0, exists: false})
})

test('install.sh installs a given version in a given folder', async () => {
  const folder = join(temporaryFolder(), 'new')
  const {stdout} = await install(await serveReleases(), {
    NATS_VERSION: 'v1.0.0',
    NATS_INSTALL_DIR: folder,
  })
  expect(stdout).toContain(`Installed nats 1.0.0 as ${folder}/nats.`)
  expect(stdout).toContain(`export PATH="${folder}:$PATH"`)
})

test.each([
  [
    'a damaged download',
    {damaged: true},
    {},
    /damaged: its SHA-256 checksum is \w{64} instead of \w{64}\n$/,
  ],
  ['another checksum than expected', {}, {NATS_SHA256: 'abc'}, /damaged: .* instead of abc\n$/],
  [
    'a folder that cannot be created',
    {},
    {NATS_INSTALL_DIR: '/dev/null/bin'},
    /cannot write to .* NATS_INSTALL_DIR\n/,
  ],
  [
    'a missing release',
    {},
    {NATS_VERSION: '9.9.9'},
    /cannot download http.*\/download\/v9\.9\.9\/SHA256SUMS\n$/,
  ],
])('install.sh installs nothing after %s', async (_, options, env, message) => {
  const {stdout, stderr, code, path} = await install(await serveReleases(options), env)
  expect(stderr).toMatch(message)
  expect({stdout, code, exists: existsSync(path)}).toEqual({stdout: '', code: 1, exists: false})
})

test('install.sh does not print the password of a mirror', async () => {
  const password = randomUUID()
  const url = (await serveReleases()).replace('://', `://build:${password}@`)
  const {stderr} = await install(url, {NATS_VERSION: '9.9.9'})
  expect(stderr).toContain('cannot download http://***@127.0.0.1')
  expect(stderr).not.toContain(password)
})

test.each(['nats', 'tls'])(
  'the action installs nats, and starts a %s:// server',
  async (scheme) => {
    const temporary = temporaryFolder()
    const paths = join(temporary, 'paths')
    const variables = join(temporary, 'variables')
    const {runs} = parse(readFileSync(join(ROOT, 'action.yml'), 'utf8'))
    const authority = await certificateAuthority()
    const config = join(temporary, 'server.conf')
    writeFileSync(config, tlsConfig(await authority.issue('server'), {timeout: 60}))
    const hasTls = scheme === 'tls'

    const env = {
      RUNNER_TEMP: temporary,
      GITHUB_ACTION_PATH: ROOT,
      GITHUB_PATH: paths,
      GITHUB_ENV: variables,
      NATS_RELEASES: await serveReleases(),
      NATS_SERVER_BIN: installedServer('newest'),
      SERVER_FLAGS: `--jetstream --port 0 ${hasTls ? `--config ${config}` : ''}`,
    }

    const runStep = async (index: number, path = process.env.PATH) => {
      const args = [
        '--noprofile',
        '--norc',
        '-eo',
        'pipefail',
        '-c',
        `${runs.steps[index].run}\necho "background: $!"`,
      ]

      const {stdout, stderr, code} = await startProgram('bash', args, {
        env: {...env, PATH: path},
      }).whole()
      expect(code, stderr).toBe(0)
      return stdout
    }

    await runStep(0)
    const folder = readFileSync(paths, 'utf8').trim()
    const started = await runStep(1, `${folder}:${process.env.PATH}`)
    const server = Number(started.match(/background: (\d+)/)![1])
    atEnd(() => process.kill(server, 'SIGINT'))

    const [, url] = readFileSync(variables, 'utf8').match(/^NATS_URL=(\S+)\n$/)!
    expect(url).toContain(`${scheme}://`)
    const trust = hasTls ? `--tlsca ${authority.ca}` : ''
    expect((await nats(`account info --server ${url} --json ${trust}`)).code).toBe(0)
  },
)

test('the action fails if the server does not start, although the error has a URL', async () => {
  const cwd = temporaryFolder()
  const {runs} = parse(readFileSync(join(ROOT, 'action.yml'), 'utf8'))
  writeFileSync(join(cwd, 'step'), runs.steps[1].run)
  writeFileSync(join(cwd, 'server.conf'), 'cluster {port: -1, routes: ["nats://127.0.0.1:abc"]}')
  const env = {
    RUNNER_TEMP: cwd,
    GITHUB_ENV: join(cwd, 'variables'),
    NATS_SERVER_BIN: installedServer('newest'),
    SERVER_FLAGS: '--port 0 --config server.conf',
  }

  const {stdout, stderr, code} = await nats.shell('bash -eo pipefail step', {cwd, env})
  expect({code, stderr}).toEqual({code: 1, stderr: ''})
  expect(stdout).toContain('nats://127.0.0.1:abc')
  expect(existsSync(env.GITHUB_ENV)).toBe(false)
})
