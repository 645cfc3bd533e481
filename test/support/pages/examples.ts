import {cpSync} from 'node:fs'
import {join} from 'node:path'
import {expect, inject, test} from 'vitest'
import type {Variables} from '../environment.ts'
import {createAuthFixture} from '../fixtures/auth-examples.ts'
import {
  createExampleData,
  createFileContent,
  EXAMPLE_DATA,
  writeExampleFiles,
} from '../fixtures/examples.ts'
import {atEnd, temporaryFolder} from '../lifetime.ts'
import {commands, listExamples} from '../program/build.ts'
import {nats, type Result, type Running, SIMPLE} from '../run/cli.ts'
import {until} from '../servers/client.ts'
import {NOWHERE, UNKNOWN_HOST, withoutRealAddresses} from '../servers/nowhere.ts'
import {packRelease, serveRelease, writeFakeServer} from '../servers/releases.ts'
import {
  accountsConfig,
  createAccountPicker,
  startCluster,
  startServer,
  waitForPlacement,
} from '../servers/server.ts'
import {SYSTEM, startSystem} from '../servers/system.ts'
import {installedServer} from '../servers/versions.ts'
import {needDebian} from '../tools/needs.ts'

// Runs every example of every --help, in a HOME with the files and contexts it mentions and an
// account with traffic. Only addresses are changed. The files in test/manual/examples share the
// work.

/**
 * Commands that run until interrupted. They are interrupted after printing something or receiving a
 * message.
 */
const ENDLESS =
  /nats (?!.*(--expect \d|--terminate-at-end))(sub|subscribe|reply|service serve|auth callout|server run|server check exporter|server watch|top \S+ --sort|top --monitor|traffic|events|(kv|object|consumer) watch|bench agent --)|tail -f|--follow/
/** Commands that run another `nats`, which the test of the shell does not have in its PATH. */
const NESTED = /--trigger/
/** The exit code after SIGINT. */
const INTERRUPTED = 130
/** These need operators, accounts and users. */
const AUTH = /^nats (auth|jwt) |--operator/
/** These download the latest package of a suite. */
const DEBIAN = /server install --suite/
const CLUSTERED = /^nats (stream|consumer) cluster|--replicas 3/

/** Examples that cannot succeed here, with their expected error. */
const EXCEPTIONS: [RegExp, RegExp][] = [
  // The signal may arrive while the program runs.
  [/subscribe .*--command/, /nats: error: interrupted/],
  // No fourth server can take over a replica, and there is no n4.
  [/cluster evacuate/, /peer remap failed|has no server|already has a replica on every server/],
  [/dead-letters replay .*--dry-run/, /^(\S+ \d+ messages? reached the delivery limit.*\n)?$/],
  [/--dry-run/, /would change|^$/],
  [/browse|graph|view|consumer rm/, /terminal/],
  [/--ocsp/, /no such host|this executable cannot request/],
  [new RegExp(`--server(-b)? \\S*${UNKNOWN_HOST}`), /no such host/],
  [/unpin/, /no priority group has a pinned client/],
  // An interrupted publisher at the end of an endless pipe reports an error or nothing.
  [/ \| nats .*publish/, /interrupted|^$/],
  [/--tag ssd/, /no suitable peers/],
  // These use the default port.
  [/server run/, /another program listens there/],
  [/check exporter/, /EADDRINUSE/],
  // The cluster has three servers: no other one can take over a replica, and there is no n4.
  [/peer-remove/, /peer remap failed|has no server/],
  [/cancel-move/, /not in progress/],
  [/step-down --host/, /is already leader/],
  [/request kick/, /has no client 17/],
  // The streams receive messages during the check.
  [/server \w+-check/, /are out of sync/],
]

/**
 * Examples not to run in `nats shell`: it starts a new process for them, too, or they need files of
 * other commands.
 */
const ALONE =
  /nats bench|server (install|run|exec|generate)|restore|\.\/orders-backup|incident\.zip|^[^n]|nats shell/

/** Creates backups of the stream and the account to restore. */
const BACKUPS = `nats stream backup ORDERS orders-backup && nats account backup account-backup --force &&
  nats stream rm ORDERS --force`

/** Examples that read the backup of the stream without a server. */
const OFFLINE = /nats backup (validate|info|edit) /

/** Creates an archive to analyze. */
const ARCHIVE = 'nats audit gather --no-server-profiles --output incident.zip'

const all = commands.flatMap(listExamples).map(withoutRealAddresses)

export async function testClusteredExamples(): Promise<void> {
  const examples = all.filter((example) => CLUSTERED.test(example))
  const servers = await startCluster(3, {name: 'east', config: accountsConfig(examples.length)})
  await waitForPlacement(createAccountPicker(servers)().url, 3)
  testExamples(examples, {url: servers.url, replicas: 3})
}

/** Whether an example can run in `nats shell`. */
const isForShell = (example: string) =>
  ![CLUSTERED, SYSTEM, AUTH, ENDLESS, ALONE, OFFLINE, NESTED].some((other) => other.test(example))

/**
 * Tests one of `parts` equal parts of the examples that need no cluster. Those without shell syntax
 * run in `nats shell` only, like the commands of all other tests (process-pool.ts).
 */
export async function testPartOfExamples(part: number, parts: number): Promise<void> {
  const examples = all
    .filter((example) => ![CLUSTERED, SYSTEM, AUTH, DEBIAN].some((other) => other.test(example)))
    .filter((example) => !isForShell(example) || !SIMPLE.test(example))
    .filter((_, i) => i % parts === part)

  const {url, httpUrl} = await startServer({
    jetstream: true,
    config: accountsConfig(examples.length),
  })
  testExamples(examples, {url, httpUrl, replicas: 1})
}

/** Tests the examples that need a system account, with a cluster of n1, n2 and n3. */
export async function testSystemExamples(): Promise<void> {
  const config = (name: string) => `server_name: ${name}`
  const {url, appUrl, servers} = await startSystem({prefix: 'n', config})
  const ports = servers.map(({httpUrl}) => httpUrl).join()
  const useOwnPorts = (example: string) =>
    example
      .replace('n1:8222,n2:8222,n3:8222', ports)
      .replace('http://localhost:8222', `${servers[0]!.httpUrl}`)
  atEnd(await createExampleData(appUrl, {replicas: 3}))
  test.each(all.filter((example) => SYSTEM.test(example)))('%s', (example) =>
    run(useOwnPorts(example), {url}),
  )
}

export function testDebianExamples(): void {
  test.each(all.filter((example) => DEBIAN.test(example)))('%s', (example) =>
    run(example, {url: NOWHERE}),
  )
}

/** Tests the examples of `nats auth` with a server in operator mode. */
export async function testAuthExamples(): Promise<void> {
  const {home, server} = await createAuthFixture()
  test.each(all.filter((example) => AUTH.test(example)))('%s', (example) =>
    run(example, {url: server.url, like: home}),
  )
}

/**
 * Lines that `nats shell` adds to the errors of commands, and the line that marks the end of an
 * example.
 */
const NOTICES = /^.*(ended with exit code|end of|context "local" was changed).*\n/gm

/** Runs examples in one session of `nats shell`. */
export async function testExamplesInShell(): Promise<void> {
  const examples = all.filter(isForShell)
  const server = await startServer({jetstream: true, config: accountsConfig(examples.length)})
  const account = createAccountPicker(server)
  const home = temporaryFolder()

  // The time is limited for each example, not for all of them.
  const options = {home, cwd: home, stdin: '', env: environment(home), timeout: 2 ** 31 - 1}
  const shell = nats.start('shell --keep-going', options)

  test.each(examples)(
    '%s',
    async (example) => {
      const {url} = account()
      // Each example has its own account.
      writeExampleFiles(home, url)
      const stop = await createExampleData(url, createFileContent(example))
      const before = shell.stderr().length
      const stdoutBefore = shell.stdout().length
      const end = `end of ${url}`
      shell.write(`use local\n${example}\n!echo "${end}"; echo "${end}" >&2\n`)
      await shell.waitFor('stdout', (text) => text.includes(end, stdoutBefore))
      await shell.waitFor('stderr', (text) => text.includes(end, before))
      await stop()

      const stderr = shell.stderr().slice(before)
      const code = Number(/ended with exit code (\d+)/.exec(stderr)?.[1] ?? 0)
      const stdout = shell.stdout().slice(stdoutBefore).replace(`${end}\n`, '')
      check(example, {code, stdout, stderr: code === 0 ? stderr : stderr.replace(NOTICES, '')})
    },
    60_000,
  )
}

function testExamples(
  examples: string[],
  server: {url: string; httpUrl?: string; replicas: number},
): void {
  const account = createAccountPicker(server)
  test.each(examples)('%s', async (example) => {
    const {url, name} = account()
    const stop = await createExampleData(url, {
      ...createFileContent(example),
      replicas: server.replicas,
    })
    await run(example, {url, isDone: () => hasReceived(server.httpUrl!, name)})
    await stop()
  })
}

const environment = (home: string) => ({
  NATS_URL: undefined,
  PATH: `${join(home, 'bin')}:${process.env.PATH}`,
  NATS_SERVER_BIN: installedServer('newest'),
  SECRET: 's3cret',
  EDITOR: 'true',
})

/**
 * @param isDone whether a running example has done its work without output
 * @param like a HOME with the files of the example
 */
async function run(
  example: string,
  {url, isDone, like}: {url: string; isDone?: () => Promise<boolean>; like?: string},
): Promise<void> {
  const home = temporaryFolder()
  if (like) cpSync(like, home, {recursive: true})
  else writeExampleFiles(home, url)

  const env = {...environment(home), ...(await prepareDownload(example))}

  if (/restore|\.\/orders-backup/.test(example)) {
    await nats.shell(BACKUPS, {home, cwd: home, env: {...env, NATS_URL: url}})
  }

  if (OFFLINE.test(example)) {
    await nats('stream backup ORDERS orders-backup', {
      home,
      cwd: home,
      env: {...env, NATS_URL: url},
    })
  }

  if (/ incident\.zip/.test(example) && !example.includes('gather')) {
    await nats.shell(ARCHIVE, {home, cwd: home, env: {...env, NATS_URL: url}})
  }

  const result = ENDLESS.test(example)
    ? await interrupted(nats.startShell(example, {home, cwd: home, env}), example, isDone)
    : await nats.shell(withWaitForStart(example), {home, cwd: home, env})

  expect(result.signal, 'a command that does not end by itself').not.toBe('SIGKILL')
  check(example, result)
}

/** The variables with which an example of `server install` finds its server. */
async function prepareDownload(example: string): Promise<Variables> {
  if (!example.includes('server install')) return {}
  if (DEBIAN.test(example)) {
    needDebian()
    return inject('downloads')
  }

  const version = /--version (\S+)/.exec(example)?.[1]
  const release = await packRelease(version && writeFakeServer(version))
  return {NATS_SERVER_RELEASES: (await serveRelease(release)).url}
}

/** On a busy machine, a benchmark in the background can start seconds after the next command. */
function withWaitForStart(example: string): string {
  const [first, next] = example.split(' & ')
  if (!next || !example.startsWith('nats bench')) return example
  const wait = 'until [ -s started ]; do sleep 0.1; done'
  return `trap 'cat started >&2' EXIT; ${first} 2> started & ${wait}; ${next}`
}

function check(
  example: string,
  {code, stdout, stderr}: Pick<Result, 'code' | 'stdout' | 'stderr'>,
): void {
  expect(stderr).not.toMatch(/taken literally|matches no subject|read as nanoseconds/)
  if (code === 0) {
    expect(stderr).not.toContain('nats: error')
    return
  }

  const expectedError = EXCEPTIONS.find(([pattern]) => pattern.test(example))?.[1]
  expect(stderr).toMatch(expectedError ?? /^$/)

  // Commands such as `diff` report a finding on stdout, and exit with a code other than 0.
  const wasInterrupted = ENDLESS.test(example) && (code === null || code === INTERRUPTED)
  if (wasInterrupted) return
  expect(`${stdout}${stderr}`.trim(), `exit code ${code} without any output`).not.toBe('')
}

/** Interrupts a running example when it has done its work. */
async function interrupted(
  running: Running,
  example: string,
  isDone?: () => Promise<boolean>,
): Promise<Result> {
  await until(async () => hasShown(running, example) || (await isDone?.()) === true)
  running.kill('SIGINT')
  // After an interrupt, a shell may continue with the next command.
  const again = setInterval(() => running.kill('SIGINT'), 10_000)
  return running.done.finally(() => clearInterval(again))
}

/** Whether an example has ended or printed a result. Subscribers first print their subject. */
function hasShown(running: Running, example: string): boolean {
  const isSubscriber = /nats (sub|subscribe)\b/.test(example)
  return running.hasEnded || running.stdout() !== '' || (!isSubscriber && running.stderr() !== '')
}

/** Whether a client of this account, other than the background one, has received a message. */
async function hasReceived(httpUrl: string, account: string): Promise<boolean> {
  const response = await fetch(`${httpUrl}/connz?acc=${account}`)
  const {connections = []} = (await response.json()) as {
    connections?: {out_msgs: number; name?: string}[]
  }
  return connections.some(
    (connection) => connection.name !== EXAMPLE_DATA && connection.out_msgs > 0,
  )
}
