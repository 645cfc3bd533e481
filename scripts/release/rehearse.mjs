// Rehearses a release of the last commit for this machine: tags a temporary clone, runs the steps
// of release.yml there, publishes to a local mirror, and installs from it with install.sh. It needs
// neither GitHub nor Docker.
import {execFile, execFileSync} from 'node:child_process'
import {once} from 'node:events'
import {createReadStream, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync} from 'node:fs'
import {createServer} from 'node:http'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import {promisify} from 'node:util'
import {runScript} from '../lib/run-script.mjs'
import {PROGRAM, TARGET} from '../lib/system.mjs'
import {tryProgram} from './try-program.mjs'
import {readRelease} from './version.mjs'

const folder = mkdtempSync(join(tmpdir(), 'nats-rehearsal-'))
const clone = join(folder, 'clone')
const built = join(folder, 'built')
const mirror = join(folder, 'mirror')
const bin = join(folder, 'bin')

function run(command, ...args) {
  console.log(`\n$ ${command} ${args.join(' ')}`)
  execFileSync(command, args, {stdio: 'inherit'})
}

function publish(tag) {
  const step = (...args) => run('npm', 'run', '--silent', 'release', '--', ...args)
  run('git', 'tag', '--force', '--no-sign', tag)
  step('check', tag)
  run('npm', 'ci', '--no-audit', '--no-fund')
  step('build')

  mkdirSync(built)
  renameSync('packages', join(built, TARGET))
  step('gather', built, '--require', TARGET)
  step('publish', tag, '--mirror', mirror)
}

async function install({tag, version, isPrerelease}) {
  const server = createServer((request, response) => {
    createReadStream(join(mirror, new URL(request.url, 'http://mirror').pathname))
      .on('error', () => response.writeHead(404).end())
      .pipe(response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')

  try {
    const env = {
      ...process.env,
      NATS_RELEASES: `http://127.0.0.1:${server.address().port}`,
      NATS_VERSION: isPrerelease ? version : '',
      NATS_SHA256: '',
      NATS_INSTALL_DIR: bin,
    }

    const {stdout} = await promisify(execFile)(
      'sh',
      [join(mirror, 'download', tag, 'install.sh')],
      {env},
    )
    console.log(`\n$ sh install.sh\n${stdout}`)
  } finally {
    server.close()
  }
}

await runScript(async () => {
  try {
    run('git', 'clone', '--quiet', '.', clone)
    process.chdir(clone)
    const release = readRelease(`v${JSON.parse(readFileSync('package.json', 'utf8')).version}`)
    publish(release.tag)
    await install(release)
    tryProgram(join(bin, PROGRAM))
  } finally {
    process.chdir(tmpdir())
    rmSync(folder, {recursive: true, force: true})
  }
})
