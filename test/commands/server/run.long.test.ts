import {existsSync} from 'node:fs'
import {mkdir, readdir, readFile, stat, symlink, writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {jetstreamManager} from '@nats-io/jetstream'
import {connect} from '@nats-io/transport-node'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats, type Options} from '#support/run/cli.ts'
import {Viewer} from '#support/run/screen.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import {installedServer} from '#support/servers/versions.ts'

const env = {NATS_SERVER_BIN: installedServer('newest')}

const URL_LINE = /^(nats:\/\/127\.0\.0\.1:\d+)\n$/

/** Starts `nats server run` on a free port and waits for its address. */
async function running(args: string[] = [], options: Options = {}) {
  const command = nats.start(['server', 'run', '--port', '0', ...args], {
    ...options,
    env: {...env, ...options.env},
  })
  await command.waitFor('stdout', /\n/)
  return {command, url: command.stdout().trim()}
}

/** Whether a process exists. */
function alive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}

describe('one server', () => {
  test.each(['SIGINT', 'SIGTERM'] as const)(
    'accepts clients, and leaves no files after %s',
    async (signal) => {
      const folder = temporaryFolder()
      const {command, url} = await running([], {env: {TMPDIR: folder}})
      const connection = await connect({servers: url})
      await connection.flush()
      await connection.close()
      command.kill(signal)

      const {stdout, stderr, code} = await command.done
      expect(stdout).toMatch(URL_LINE)
      expect(stderr).toMatch(/^\S+ Ready .* Stop with Ctrl\+C; no data is kept .*\n$/)
      expect(code).toBe(0)
      expect(await readdir(folder)).toEqual([])
      await expect(connect({servers: url, reconnect: false})).rejects.toThrow()
    },
  )

  test('prints JSON, and leaves no process or data after SIGKILL', async () => {
    const {command, url} = await running([
      '--json',
      '--jetstream',
      '--http-port',
      '0',
      '--name',
      'client',
    ])

    const [server] = JSON.parse(url).servers
    expect(JSON.parse(url)).toEqual({
      url: expect.stringMatching(/^nats:\/\/127\.0\.0\.1:\d+$/),
      servers: [
        {
          name: 'client',
          url: JSON.parse(url).url,
          port: expect.any(Number),
          http_url: expect.any(String),
          pid: expect.any(Number),
        },
      ],
      binary: env.NATS_SERVER_BIN,
    })

    const varz = (await (await fetch(`${server.http_url}/varz`)).json()) as {
      jetstream: {config: {store_dir: string}}
    }
    expect(varz).toMatchObject({server_name: 'client', port: server.port})

    const {store_dir: data} = varz.jetstream.config
    expect(existsSync(data)).toBe(true)
    command.kill('SIGKILL')
    await command.done
    await expect.poll(() => alive(server.pid)).toBe(false)
    await expect.poll(() => existsSync(data)).toBe(false)
  })

  test('keeps the data of --store-dir', async () => {
    const folder = join(temporaryFolder(), 'data')
    const first = await running(['--store-dir', folder])
    const add = await connect({servers: first.url})
    await (await jetstreamManager(add)).streams.add({name: 'KEPT', subjects: ['kept']})
    await add.close()
    first.command.kill()
    expect((await first.command.done).code).toBe(0)
    expect(first.command.stderr()).toContain(`the data is kept in ${folder}`)

    const second = await running(['--store-dir', folder])
    const look = await connect({servers: second.url})
    expect(await (await jetstreamManager(look)).streams.names().next()).toEqual(['KEPT'])
    await look.close()
  })

  test('accepts a configuration, which flags override', async () => {
    const config = join(temporaryFolder(), 'server.conf')
    await writeFile(
      config,
      'listen: "127.0.0.1:1"\nserver_name: from-file\nauthorization { token: s3cret }\n',
    )

    const {url} = await running(['--config', config, '--name', 'from-flag'])
    const connection = await connect({servers: url, token: 's3cret'})
    expect(connection.info?.server_name).toBe('from-flag')
    await connection.close()
  })

  test('shows warnings of the server, and with --trace all log lines', async () => {
    const {command, url} = await running(['--trace', '--name', 'client'])
    expect(command.stderr()).toMatch(/^\d\d:\d\d:\d\d client \[INF\] Server is ready$/m)
    expect(url).toMatch(/^nats:/)
  })

  test('fails when the server ends', async () => {
    const {command, url} = await running(['--json', '--name', 'client'])
    process.kill(JSON.parse(url).servers[0].pid, 'SIGKILL')
    const {stderr, code} = await command.done
    expect(stderr).toBe('nats: error: client was killed by SIGKILL\n')
    expect(code).toBe(1)
  })

  test('listens on the given port, or that of the configuration', async () => {
    const [given, configured] = await freePorts(2)
    const config = join(temporaryFolder(), 'server.conf')
    await writeFile(config, `listen: "127.0.0.1:${configured}"\n`)
    const runs = [
      [['--config', config, '--port', String(given)], given],
      [['--config', config], configured],
    ] as const

    for (const [args, port] of runs) {
      const command = nats.start(['server', 'run', ...args], {env})
      await command.waitFor('stdout', /\n/)
      expect(command.stdout()).toBe(`nats://127.0.0.1:${port}\n`)
    }
  })
})

test('a cluster can be interrupted before it is ready', async () => {
  const command = nats.start('server run --port 0 --cluster 3 --trace', {env})
  await command.waitFor('stderr', /Starting nats-server/)
  command.kill()
  const {stdout, code} = await command.done
  expect([stdout === '' || stdout.startsWith('nats:'), code]).toEqual([true, 0])
})

test('the commands of "Start here" work from top to bottom', async () => {
  const home = temporaryFolder()
  const list = /Start here\n(.*?)\n\n/s.exec((await nats('--help')).stdout)![1]!
  const [first, ...others] = list.match(/(?<=^ {2}nats ).*?(?= {2})/gm)!
  expect(others).toContain('server doctor')

  const server = nats.start(`${first} --port 0`, {home, env})
  await server.waitFor('stdout', /\n/)
  await server.waitFor('stderr', /Stop with Ctrl\+C; the data is then deleted/)
  const url = server.stdout().trim()
  const options = {home, env: {NATS_URL: url}}

  for (const line of [...others, 'server info', 'server ping']) {
    if (line === 'browse') {
      const viewer = new Viewer(nats.inTerminal(line, options))
      await viewer.sees(/no streams/i)
      viewer.press('q')
    } else {
      const {code, stdout, stderr} = await nats(line.replace('URL', url), options)
      expect(code, `${line}: ${stdout}${stderr}`).toBe(0)
    }
  }
})

describe('the system account', () => {
  const REFUSED = 'needs a system account user'

  async function start(...args: string[]) {
    const home = temporaryFolder()
    const {command, url} = await running(args, {home})
    const file = join(home, '.cache', 'nats', 'run', `${url.split(':').at(-1)}.json`)
    return {command, url, home, file, nats: nats.on(() => url)}
  }

  test('is only for the user who has started the server', async () => {
    const {nats, home, file, command} = await start()
    const {password} = JSON.parse(await readFile(file, 'utf8'))
    const {code, stdout, stderr} = await nats('server info --trace', {home})
    expect(code).toBe(0)
    expect(stdout + stderr + command.stderr()).not.toContain(password)
    expect((await stat(file)).mode & 0o777).toBe(0o600)

    await nats.fails('server info', 4, REFUSED, {home: temporaryFolder()})
    await nats.fails('server info --user sys --password x', 4, REFUSED, {home})
    await nats.fails(`request $SYS.REQ.SERVER.PING ''`, 7, 'No responders', {home})
  })

  test('leaves all logins, and the data of a server without users, in the default account', async () => {
    const folder = temporaryFolder()
    const config = join(folder, 'server.conf')
    await writeFile(config, 'host: 127.0.0.1\n')
    const plain = await start('--config', config, '--store-dir', folder)
    expect(existsSync(plain.file)).toBe(false)
    await plain.nats('stream add KEPT --subjects kept --defaults')
    plain.command.kill()
    await plain.command.done

    const {nats, home} = await start('--store-dir', folder)
    for (const login of ['', '--user sys --password x', '--token t']) {
      expect((await nats(`stream ls --names ${login}`, {home})).stdout).toBe('KEPT\n')
    }
  })

  test('is not used for the report of connections, which any user gets', async () => {
    const {nats, home} = await start()
    const {stdout} = await nats('server report connections', {home})
    expect(stdout).toContain('Top 1 Connections out of 1')
  })

  test('is reached through any server of a cluster', async () => {
    const {url, home, nats} = await start('--cluster', '2')
    for (const server of [url, ...url.split(',')]) {
      expect((await nats(`server ping 2 -s ${server}`, {home})).code).toBe(0)
      expect((await nats(`pub a b --token t -s ${server}`, {home})).code).toBe(0)
    }
  })

  test.each(['SIGINT', 'SIGKILL'] as const)('has no saved login after %s', async (signal) => {
    const {command, file} = await start()
    expect(existsSync(file)).toBe(true)
    command.kill(signal)
    await expect.poll(() => existsSync(file)).toBe(false)
  })

  test('is not used with the login of a process that has ended', async () => {
    const {nats, home, file} = await start()
    const login = JSON.parse(await readFile(file, 'utf8'))
    await writeFile(file, JSON.stringify({...login, pid: 2 ** 30}))
    await nats.fails('server info', 4, REFUSED, {home})
  })

  test('does not stop the server if its login cannot be saved', async () => {
    const file = join(temporaryFolder(), 'file')
    await writeFile(file, '')
    const {command, url} = await running([], {env: {XDG_CACHE_HOME: file}})
    await command.waitFor('stderr', /WARNING: could not save the login/)
    expect((await nats(`pub a b -s ${url}`)).code).toBe(0)
  })

  test('needs --context with server 2.9, which still accepts any login', async () => {
    const {command, nats} = await start('--binary', installedServer('2.9'))
    await command.waitFor('stderr', /add --context NAME/)
    expect((await nats('pub a b --token t')).code).toBe(0)
  })
})

describe('--context', () => {
  test('is saved and selected until the server stops', async () => {
    const home = temporaryFolder()
    const folder = join(home, '.config', 'nats')
    await nats('context add mine --server nats://mine.example', {home})
    await nats('context select mine', {home})

    for (const turn of ['first', 'second']) {
      const {command, url} = await running(['--context', 'client', '--name', turn], {home})
      expect(JSON.parse(await readFile(join(folder, 'context', 'client.json'), 'utf8')).url).toBe(
        url,
      )
      expect(await readFile(join(folder, 'context.txt'), 'utf8')).toBe('client')
      command.kill()
      expect((await command.done).code).toBe(0)
      expect((await nats('context ls --names', {home})).stdout).toBe('mine\n')
      expect(await readFile(join(folder, 'context.txt'), 'utf8')).toBe('mine')
    }
  })

  test.each([1, 3])('also saves a context for the system account: %i servers', async (size) => {
    const home = temporaryFolder()
    const args = size > 1 ? ['--cluster', String(size), '--name', 'client'] : []
    const {command, url} = await running(['--context', 'lab', '--jetstream', '--json', ...args], {
      home,
    })
    const names = size > 1 ? ['client-1', 'client-2', 'client-3'] : ['local']
    const servers = names.map((name) => expect.objectContaining({name}))
    expect(JSON.parse(url)).toMatchObject({servers, context: 'lab', system_context: 'lab-sys'})
    expect(JSON.parse(url).url.split(',')).toHaveLength(size)

    const ping = `request $SYS.REQ.SERVER.PING '' --replies ${size} --raw`
    const {stdout} = await nats(`${ping} --context lab-sys`, {home})
    expect(stdout.match(/"server":/g)).toHaveLength(size)

    // The default account still needs no login, and has JetStream.
    expect(
      (await nats(`stream add S --subjects s --replicas ${size} --defaults`, {home})).code,
    ).toBe(0)
    await nats.fails(ping, 7, 'No responders', {home})
    command.kill()
    expect((await command.done).code).toBe(0)
  })

  test('is removed if the context for the system account cannot be saved', async () => {
    const home = temporaryFolder()
    await nats('context add mine --server nats://mine.example', {home})
    await nats('context select mine', {home})
    // The name is taken after the check, while the server starts.
    const folder = join(home, '.config', 'nats')
    const binary = join(home, 'nats-server')
    const takeName = `echo {} >'${join(folder, 'context', 'lab-sys.json')}'`
    await writeFile(binary, `#!/bin/sh\n${takeName}\nexec '${env.NATS_SERVER_BIN}' "$@"\n`, {
      mode: 0o755,
    })

    const options = {env: {NATS_SERVER_BIN: binary}, home}
    await nats.fails('server run --port 0 --context lab', 8, 'context "lab-sys" exists', options)
    expect((await nats('context ls --names', {home})).stdout).toBe('lab-sys\nmine\n')
    expect(await readFile(join(folder, 'context.txt'), 'utf8')).toBe('mine')
  })

  test('does not replace a context of the user', async () => {
    const home = temporaryFolder()
    const folder = join(home, '.config', 'nats', 'context')
    const prod = '{"url": "nats://prod.example:4222"}'
    await mkdir(folder, {recursive: true})
    await writeFile(join(folder, 'prod.json'), prod)

    const {stdout, stderr, code} = await nats('server run --port 0 --context prod', {env, home})
    expect(stdout).toBe('')
    expect(stderr).toContain('context "prod" exists')
    expect(code).toBe(8)
    expect(await readFile(join(folder, 'prod.json'), 'utf8')).toBe(prod)
  })
})

describe('failures', () => {
  test('reports a port that is in use', async () => {
    const {port} = await startServer()
    const {stdout, stderr, code} = await nats(['server', 'run', '--port', String(port)], {env})
    expect(stdout).toBe('')
    expect(stderr).toMatch(/error: .*address already in use/)
    expect(stderr).toContain(
      'hint: another program listens there; choose another port with --port, or 0 for a free one',
    )
    expect(code).toBe(1)
  })

  test('stops all servers of a cluster if a port is in use', async () => {
    const port = (await startServer()).port
    const http = (await freePorts(1))[0]
    const args = ['--port', String(port), '--http-port', String(http), '--cluster', '3']
    const {stderr, code} = await nats(['server', 'run', ...args], {env})
    expect(stderr).toContain('address already in use')
    expect(code).toBe(1)
    await expect(fetch(`http://127.0.0.1:${http}/varz`)).rejects.toThrow()
  })

  test.each([
    [
      ['--config', '/nowhere/server.conf'],
      '--config: /nowhere/server.conf: no such file or directory',
    ],
    [['--store-dir', '/dev/null/data'], '--store-dir: /dev/null/data: not a directory'],
    [
      ['--port', 'many'],
      '--port: "many" is not a port; give a number from 1 to 65535, or 0 for a free one',
    ],
    [['--cluster', '1'], '--cluster: "1" is not the size of a cluster; give a number from 2 to 16'],
    [
      ['--cluster', '60000'],
      '--cluster: "60000" is not the size of a cluster; give a number from 2 to 16',
    ],
    [
      ['--cluster', '9e99'],
      '--cluster: "9e99" is not the size of a cluster; give a number from 2 to 16',
    ],
    [['--binary', '/dev/null'], '--binary: /dev/null is not an executable program'],
    [['--jetsream'], "unknown flag '--jetsream'"],
    [['extra'], 'unexpected argument "extra"'],
  ])('reports invalid arguments: %j', async (args, message) => {
    const {stdout, stderr, code} = await nats(['server', 'run', ...args], {env})
    expect(stdout).toBe('')
    expect(stderr).toContain(`nats: error: ${message}\n`)
    expect(code).toBe(2)
  })

  test.each([
    [['--operator', 'O', '--context', 'lab'], 2, '--operator and --context contradict each other'],
    [['--operator', 'O'], 3, 'operator not found: "O"'],
    [['--context', 'a/b'], 2, 'not a context name: "a/b" contains a slash'],
    [['--context', 'mine'], 8, 'context "mine" exists'],
    [['--context', 'my'], 8, 'context "my-sys" exists'],
  ])('checks %j before it looks for a server', async (args, code, message) => {
    const home = temporaryFolder()
    await nats.each(['context add mine --server x', 'context add my-sys --server x'], {home})
    await nats.fails(
      ['server', 'run', '--binary', '/dev/null', ...args],
      code,
      `nats: error: ${message}`,
      {home},
    )
  })

  test('reports an invalid configuration, with the message of the server', async () => {
    const config = join(temporaryFolder(), 'faulty.conf')
    await writeFile(config, 'port: -1\nno_such_option: true\n')
    const {stderr, code} = await nats(['server', 'run', '--config', config], {env})
    expect(stderr).toMatch(/error: .*faulty\.conf.*unknown field "no_such_option"/)
    expect(code).toBe(1)
  })

  test('reports too many open files', async () => {
    const script = 'ulimit -n 60; nats server run --port 0 --cluster 16'
    const {stdout, stderr, code} = await nats.shell(script, {env, timeout: 100_000})
    expect({stdout, code}).toEqual({stdout: '', code: 1})
    expect(stderr).toContain(
      'nats: error: too many files and connections are open\nnats: hint: raise the limit (ulimit -n)',
    )
  })

  test('reports a binary that is not nats-server', async () => {
    const folder = temporaryFolder()
    await symlink('/usr/bin/true', join(folder, 'nats-server'))
    const {stderr, code} = await nats(['server', 'run', '--binary', join(folder, 'nats-server')], {
      env,
    })
    expect(stderr).toMatch(/error: .*nats-server ended with exit code 0/)
    expect(code).toBe(1)
  })
})
