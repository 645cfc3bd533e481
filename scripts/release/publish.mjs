// Publishes packages/ as a release on GitHub and as an image on ghcr.io, with GH_TOKEN,
// GITHUB_ACTOR and GITHUB_REPOSITORY. A prerelease does not become `latest`.
//
//   npm run release -- publish v0.5.0
//   npm run release -- publish v0.5.0 --mirror FOLDER      only to a folder with the layout of GitHub's downloads
import {execFileSync} from 'node:child_process'
import {cpSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs'
import {join, posix} from 'node:path'
import {parseArgs} from 'node:util'
import {runScript} from '../lib/run-script.mjs'
import {readAddress} from './address.mjs'
import {nameArchive, OPTIONAL_TARGETS} from './files.mjs'
import {readRelease} from './version.mjs'

const run = (command, args, input = '') =>
  execFileSync(command, args, {input, stdio: ['pipe', 'inherit', 'inherit']})

function readVariable(name) {
  if (!process.env[name]) {
    throw new Error(`set ${name}, or publish to a folder with --mirror FOLDER`)
  }
  return process.env[name]
}

function renderNotes({version, notes}, files) {
  const missing = OPTIONAL_TARGETS.filter((target) => !files.includes(nameArchive(version, target)))
  if (missing.length === 0) return `${notes}\n`
  return `${notes}\n\nThis release has no executable for ${missing.join(', ')}. Use the npm package there.\n`
}

function publishToMirror(release, files, mirror) {
  cpSync('packages', join(mirror, 'download', release.tag), {recursive: true})
  writeFileSync(join(mirror, `${release.tag}.md`), renderNotes(release, files))
  if (release.isPrerelease) return

  rmSync(join(mirror, 'latest'), {recursive: true, force: true})
  cpSync('packages', join(mirror, 'latest', 'download'), {recursive: true})
}

function publishToGitHub(release, files) {
  const {tag, version, isPrerelease} = release
  const token = readVariable('GH_TOKEN')
  const user = readVariable('GITHUB_ACTOR')
  const repository = readVariable('GITHUB_REPOSITORY')
  const address = readAddress()
  if (!readFileSync(join('packages', 'install.sh'), 'utf8').includes(`${address}/releases`)) {
    throw new Error(`packages/install.sh lacks the address ${address}: run the step gather again`)
  }

  // The image comes first, because pushing it can be repeated after a failure, unlike creating the
  // release.
  const image = `ghcr.io/${repository.toLowerCase()}`
  const imageTags = isPrerelease ? [version] : [version, 'latest']
  const tagFlags = imageTags.flatMap((name) => ['--tag', `${image}:${name}`])
  const build = ['buildx', 'build', '--push', '--platform', 'linux/amd64,linux/arm64']
  run('docker', ['login', 'ghcr.io', '--username', user, '--password-stdin'], token)
  run('docker', [...build, ...tagFlags, '--file', 'Dockerfile', 'packages'])

  // On the page of a release, relative links would lead nowhere.
  const base = `${address}/blob/${tag}`
  const notes = renderNotes(release, files).replace(/\]\((?!\w+:|#)/g, `](${base}/`)
  const kind = isPrerelease ? ['--prerelease', '--latest=false'] : []
  const paths = files.map((name) => posix.join('packages', name))

  run(
    'gh',
    [
      'release',
      'create',
      tag,
      '--verify-tag',
      '--title',
      tag,
      '--notes-file',
      '-',
      ...kind,
      ...paths,
    ],
    notes,
  )
}

await runScript(() => {
  const {values, positionals} = parseArgs({
    options: {mirror: {type: 'string'}},
    allowPositionals: true,
  })
  const release = readRelease(positionals[0])
  const files = readdirSync('packages').sort()
  if (!files.includes('install.sh')) {
    throw new Error('packages/ is not a release: run `npm run release -- gather` first')
  }

  if (values.mirror === undefined) publishToGitHub(release, files)
  else publishToMirror(release, files, values.mirror)
})
