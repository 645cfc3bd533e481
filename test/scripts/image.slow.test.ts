import {execFileSync, spawnSync} from 'node:child_process'
import {existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync} from 'node:fs'
import {hostname} from 'node:os'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {parse} from 'yaml'
import {startOperator} from '#support/fixtures/auth-operator.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {nats} from '#support/run/cli.ts'
import {quote} from '#support/run/terminal.ts'
import {startServer} from '#support/servers/server.ts'

// Runs the entrypoint and the variables of the Dockerfile without a container: their paths are
// moved to a temporary folder.

function prepareImage() {
  const root = temporaryFolder()
  const home = join(root, 'home')
  const entrypoint = join(root, 'entrypoint.sh')
  mkdirSync(home)

  const dockerfile = readFileSync(join(ROOT, 'Dockerfile'), 'utf8')
  const lines = dockerfile.replaceAll('/home/nats', home).replaceAll('/entrypoint.sh', entrypoint)
  const [creation = ''] = lines.match(/(?<=^RUN ).*entrypoint.*/m) ?? []
  execFileSync('sh', ['-ec', creation])

  const [variables = ''] = lines.match(/(?<=^ENV ).*/m) ?? []
  const env = Object.fromEntries(variables.split(' ').map((variable) => variable.split('=')))
  return {entrypoint, options: {home, cwd: home, env}}
}

/** Creates a folder as Kubernetes mounts a secret: its files are links into `..data`. */
function mountSecret(name: string, text: string): string {
  const folder = temporaryFolder()
  mkdirSync(join(folder, '..data'))
  writeFileSync(join(folder, '..data', name), text, {mode: 0o444})
  symlinkSync(join('..data', name), join(folder, name))
  return folder
}

test('the image uses contexts that are linked into XDG_CONFIG_HOME, as the Helm chart does for nats-box', async () => {
  const {entrypoint, options} = prepareImage()
  const {url} = await startServer()
  const contexts = mountSecret('default.json', JSON.stringify({url}))
  const script = `set -eu
    mkdir -p "$XDG_CONFIG_HOME/nats"
    ln -s '${contexts}' "$XDG_CONFIG_HOME/nats/context"
    printf default > "$XDG_CONFIG_HOME/nats/context.txt"
    exec '${entrypoint}' sh -ec 'nats context ls --names; nats rtt'`

  const {stdout, stderr, code} = await nats.shell(script, options)
  expect(code, stderr).toBe(0)
  expect(stdout).toMatch(/^default\n/)
  expect(stdout).toContain(url)
})

test('the entrypoint becomes the command, or a shell if there is none', async () => {
  const {entrypoint, options} = prepareImage()
  const script = `echo $$; exec '${entrypoint}' sh -c 'echo $$; printf "[%s]" "$@"; exit 3' sh 'a b' ''`
  expect(await nats.shell(script, options)).toMatchObject({
    code: 3,
    stdout: expect.stringMatching(/^(\d+)\n\1\n\[a b\]\[\]$/),
  })
  expect((await nats.shell(`echo 'echo $0' | '${entrypoint}'`, options)).stdout).toBe('bash\n')
})

const canBeFirst =
  existsSync('/proc/self/ns/pid') &&
  spawnSync('unshare', ['-rpf', 'tini', '--version']).status === 0

test.runIf(canBeFirst)('as process 1, the entrypoint runs the command below tini', async () => {
  const {entrypoint, options} = prepareImage()
  const script = `unshare -rpf '${entrypoint}' sh -c 'echo $PPID; exit 3'`
  expect(await nats.shell(script, options)).toMatchObject({code: 3, stdout: '1\n'})
})

test('the container of the manifest for agents logs in, runs a benchmark, and leaves on SIGTERM', async () => {
  const manifest = parse(readFileSync(join(ROOT, 'docs', 'examples', 'bench-agents.yaml'), 'utf8'))
  const [{args, env, volumeMounts}] = manifest.spec.template.spec.containers
  const {home, run, push, server} = await startOperator()
  await run('auth user add bench APP --defaults --credential bench.creds', push('APP'))
  const creds = join(home, 'bench.creds')
  const secret = mountSecret('user.creds', readFileSync(creds, 'utf8'))

  const {entrypoint, options} = prepareImage()
  for (const {name, value} of env) {
    options.env[name] = value
      .replace('nats://nats:4222', server.url)
      .replace(volumeMounts[0].mountPath, secret)
  }
  expect(options.env.NATS_URL).toBe(server.url)

  const agent = nats.startShell(`exec ${[entrypoint, ...args].map(quote).join(' ')}`, options)
  await agent.waitFor('stderr', /is ready for/)
  const bench = 'bench pub bench.orders --msgs 1000 --agents 1 --json'
  const {stdout, stderr, code} = await server.nats(bench, {env: {NATS_CREDS: creds}})
  expect(code, stderr).toBe(0)
  expect(JSON.parse(stdout).runs[0].clients).toMatchObject([{agent: hostname(), messages: 1000}])

  agent.kill('SIGTERM')
  expect(await agent.done).toMatchObject({code: 0, stderr: expect.stringContaining('has left')})
})
