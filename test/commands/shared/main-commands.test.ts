import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'

// The GitHub workflow runs this file with other versions in NATS_SERVER_BIN.

test('the main commands and a backup work, and their data is there after a restart', async () => {
  const server = await startServer({jetstream: true})
  const {nats} = server
  const cwd = temporaryFolder()
  const run = async (script: string) => {
    const {code, stdout, stderr} = await nats.shell(`set -e\n${script}`, {cwd})
    expect(code, stderr).toBe(0)
    return stdout.trim()
  }

  await run(`
    nats stream add ORDERS --subjects 'orders.*' --defaults
    nats stream edit ORDERS --max-age 1d --force
    nats consumer add ORDERS worker --pull --defaults
    nats publish orders.new one --jetstream
    nats publish orders.paid two --jetstream
    nats consumer next ORDERS worker
    nats kv add CONFIG
    nats kv put CONFIG colour blue
    nats object add FILES
    echo content | nats object put FILES --name file
    nats export > all.yaml
    nats diff -f all.yaml
    nats apply -f all.yaml --yes
    nats backup stream ORDERS small --window-size 1M
    nats backup stream ORDERS saved
    nats stream rm ORDERS --force
    nats backup restore stream saved`)
  await nats.fails('stream edit ORDERS --replicas 3 --force', 1, '(10074)')
  await server.restart()

  expect(await run('nats stream cat ORDERS --raw')).toBe('one\ntwo')
  expect(await run('nats consumer next ORDERS worker --raw')).toBe('two')
  expect(await run('nats kv get CONFIG colour --raw')).toBe('blue')
  expect(await run('nats object cat FILES file')).toBe('content')
})
