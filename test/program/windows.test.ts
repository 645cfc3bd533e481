import {mkdirSync, readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startServer} from '#support/servers/server.ts'

const isWindows = process.platform === 'win32' || process.env.WINEPREFIX !== undefined

const {nats} = await startServer({jetstream: true})

describe.runIf(isWindows)('on Windows (npm run test:windows)', () => {
  function createFiles() {
    const cwd = temporaryFolder()
    mkdirSync(join(cwd, 'conf'))
    for (const name of ['A', 'B']) {
      writeFileSync(join(cwd, 'conf', `${name}.yaml`), `streams: [{name: ${name}}]`)
    }
    return cwd
  }

  test('apply expands wildcards, and errors keep the backslashes of a path', async () => {
    const cwd = createFiles()
    expect((await nats(['apply', '-f', 'conf\\*.yaml', '--force'], {cwd})).code).toBe(0)
    expect((await nats('stream ls --names')).stdout).toBe('A\nB\n')
    await nats.fails(['apply', '-f', 'conf\\*.json'], 2, '"conf\\*.json"', {cwd})
  })

  test('the shell keeps backslashes, and runs redirections; NUL is no file', async () => {
    const cwd = createFiles()
    const lines = ['object add F', 'object put F conf\\A.yaml', 'object ls F --names > conf\\names']
    writeFileSync(join(cwd, 'lines'), [...lines, '!nats object ls F --names > names'].join('\r\n'))
    expect((await nats('shell -f lines', {cwd})).code).toBe(0)
    expect(readFileSync(join(cwd, 'conf', 'names'), 'utf8')).toBe('conf/A.yaml\n')
    expect(readFileSync(join(cwd, 'names'), 'utf8')).toBe('conf/A.yaml\n')

    expect((await nats('object get F conf/A.yaml -O NUL', {cwd})).code).toBe(0)
    expect(readdirSync(cwd).sort()).toEqual(['conf', 'lines', 'names'])
  })

  test('a program with % in its path is refused with the reason', async () => {
    const reason = 'cannot contain ^ or % on Windows'
    await nats.each(['stream add P --subjects p --defaults', 'pub p one --jetstream'])
    await nats.fails('stream get P 1 --translate a%b.exe', 1, reason)
    const worker = [
      'sub',
      '--stream',
      'P',
      '--durable',
      'C',
      '--count',
      '1',
      '--command',
      'a%b.exe',
    ]
    await nats.fails(worker, 1, reason)

    const options = {cwd: temporaryFolder(), home: temporaryFolder()}
    writeFileSync(join(options.cwd, 'a%b.exe'), '')
    expect((await nats('plugins register odd ./a%b.exe', options)).code).toBe(0)
    await nats.fails('plugins run odd', 126, reason, options)
  })

  test('a context is not changed by a name that differs only in case', async () => {
    const options = {home: temporaryFolder(), env: {NATS_URL: undefined}}
    await nats('context add prod -s one', options)
    await nats.fails('context add PROD -s other', 8, 'the same file as context "prod"', options)
    await nats.fails('context rm PROD --force', 3, 'did you mean prod?', options)
    expect(await nats.json('context select PROD', options)).toMatchObject({
      name: 'PROD',
      url: 'one',
    })
    expect(await nats.json('context info', options)).toMatchObject({name: 'prod'})
  })
})
