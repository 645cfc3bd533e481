import {execFileSync} from 'node:child_process'
import {mkdirSync, readFileSync, symlinkSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '../support/lifetime.ts'
import {ROOT} from '../support/program/build.ts'
import {nats} from '../support/run/cli.ts'
import {startServer} from '../support/servers/server.ts'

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
