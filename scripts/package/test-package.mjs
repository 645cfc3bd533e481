// Runs all tests with the executable of packages/. Then installs the Debian package in an empty
// Debian (or Ubuntu) without Node, by the commands of the Dockerfile, and sends a first message
// there. It needs root, and debootstrap.
import {execFileSync} from 'node:child_process'
import {chmodSync, copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'

const project = join(import.meta.dirname, '..', '..')
const packages = join(project, 'packages')
const file = readdirSync(packages).find((name) => name.endsWith('.deb'))
const release = readFileSync('/etc/os-release', 'utf8')
const suite = release.match(/^VERSION_CODENAME=(\w+)/m)[1]
/** Ubuntu has jq in another component than Debian. */
const components = /^ID=ubuntu$/m.test(release) ? 'main,universe' : 'main'
const steps = readFileSync(join(project, 'Dockerfile'), 'utf8').matchAll(/^RUN ((?:.*\\\n)*.*)/gm)
const run = (command, ...args) => execFileSync(command, args, {cwd: project, stdio: 'inherit'})

const folder = readdirSync(packages, {withFileTypes: true}).find((entry) =>
  entry.isDirectory(),
).name
process.env.NATS_PROGRAM = join(packages, folder, 'nats')
run('npx', 'vitest', 'run')

const root = mkdtempSync(join(tmpdir(), 'nats-root-'))
chmodSync(root, 0o755)
try {
  run('debootstrap', '--variant=minbase', `--components=${components}`, suite, root)
  copyFileSync(join(packages, file), join(root, 'tmp', file))
  for (const [, step] of steps) run('chroot', root, 'sh', '-c', step)
  const check =
    '! command -v node && nats --version && jq --version && test -s /etc/ssl/certs/ca-certificates.crt'
  run('chroot', '--userspec=1000', root, 'sh', '-c', check)

  const nats = [join(project, 'bin', 'nats.js'), 'server', 'install', '--json']
  const {path} = JSON.parse(execFileSync(process.execPath, nats, {encoding: 'utf8'}))
  copyFileSync(path, join(root, 'usr/local/bin/nats-server'))
  chmodSync(join(root, 'usr/local/bin/nats-server'), 0o755)

  run(
    'chroot',
    '--userspec=1000',
    root,
    'env',
    'HOME=/home/nats',
    'nats',
    'server',
    'exec',
    '--',
    'nats',
    'pub',
    'hello',
    'world',
  )
} finally {
  rmSync(root, {recursive: true, force: true})
}
