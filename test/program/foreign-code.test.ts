import {existsSync, writeFileSync} from 'node:fs'
import {connect} from 'node:net'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {freePorts, startServer} from '#support/servers/server.ts'

const PRELOAD = '--preload ./code.js'

/**
 * Variables that make a runtime load other code. Node respects NODE_OPTIONS, but the executable
 * must ignore it.
 */
const VARIABLES: Record<string, string>[] = [
  {},
  {BUN_OPTIONS: PRELOAD},
  {BUN_BE_BUN: '1'},
  {BUN_CONFIG_PRELOAD: './code.js'},
  ...(process.env.NATS_PROGRAM ? [{NODE_OPTIONS: '--require ./code.js'}] : []),
]

test('neither files of the current folder nor variables make the program run other code', async () => {
  const cwd = temporaryFolder()
  const files = {
    'code.js': 'require("node:fs").writeFileSync("ran", "")',
    'bunfig.toml': 'preload = ["./code.js"]',
    '.env': `BUN_OPTIONS=${PRELOAD}\nNATS_CONTEXT=nobody`,
    'package.json': '{"imports": {"#loader": "./code.js"}}',
    'tsconfig.json': '{"compilerOptions": {"paths": {"*": ["./code.js"]}}}',
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text)

  for (const env of VARIABLES) {
    await nats('context ls', {cwd, env, alone: true})
    expect(existsSync(join(cwd, 'ran')), JSON.stringify(env)).toBe(false)
  }

  expect(await nats('context ls', {cwd, alone: true})).toMatchObject({
    stdout: 'No known contexts\n',
    code: 0,
  })
})

test('no variable opens a port for a debugger', async () => {
  const server = await startServer()
  const [port] = await freePorts(1)
  const running = server.nats.start('sub orders', {
    alone: true,
    env: {BUN_INSPECT: `ws://127.0.0.1:${port}/debug`},
  })
  await running.waitFor('stderr', /Subscribing/)

  const error = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
    const socket = connect(port!, '127.0.0.1', () => resolve(undefined)).on('error', resolve)
    socket.unref()
  })
  expect(error?.code).toBe('ECONNREFUSED')
})
