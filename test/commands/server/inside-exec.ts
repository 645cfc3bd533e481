import {randomUUID} from 'node:crypto'
import {expect} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {quote} from '#support/run/terminal.ts'
import {installedServer, type ServerVersion} from '#support/servers/versions.ts'

/** Runs lines of sh inside, where the selected context `prod` would break every command. */
export async function runInside(
  lines: string[],
  flags: string[] = [],
  variables: {[name: string]: string} = {},
) {
  const home = temporaryFolder()
  const settings = `--user ann --password ${randomUUID()} --tlsfirst --js-domain far`
  await nats(`context add prod --server nats://127.0.0.1:1 ${settings}`, {home})
  await nats('context select prod', {home})
  const script = ['set -e', ...lines].join('\n')
  const words = ['server', 'exec', '--jetstream', ...flags, '--', 'sh', '-c', script]
  const line = `nats ${words.map(quote).join(' ')}`
  return nats.shell(line, {
    home,
    env: {NATS_SERVER_BIN: installedServer('newest'), ...variables},
    timeout: 60_000,
  })
}

export const ADD = 'nats stream add S --subjects s --defaults >/dev/null'

export async function expectBothAccounts(flags: string[]) {
  const lines = [
    ADD,
    'nats server doctor --skip cpu',
    'nats server list --json',
    'nats stream ls --names',
  ]

  const {stdout, stderr, code} = await runInside(lines, flags)
  expect(stderr).toMatch(/^(\S+ local-\d: process ID .*\n)*$/)
  expect(code).toBe(0)
  expect(stdout).toMatch(/^All is well: \d servers?, 1 stream.*"name": "local.*\nS\n$/s)
}

export async function expectAnyLogin(version: ServerVersion, flags: string[]) {
  const other = 'NATS_SERVER_EXEC= nats --no-context'
  const lines = [
    ADD,
    `${other} --user app --password any stream ls --names`,
    `${other} --token any stream ls --names`,
    'nats server ping',
  ]
  const binary = ['--binary', installedServer(version)]
  const {stdout, code} = await runInside(lines, [...binary, ...flags])
  expect(stdout.match(/^\w+$/gm)?.filter((name) => ADD.includes(` ${name} `))).toHaveLength(2)
  expect(code).toBe(0)
}
