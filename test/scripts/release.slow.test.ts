import {spawnSync} from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {writeChecksums} from '../../scripts/package/checksums.mjs'
import {renderSbom} from '../../scripts/package/sbom.mjs'

// The steps of a release, with text files in place of packages. `npm run release -- rehearse` uses
// real ones.

const CHANGELOG =
  '# Changes\n\n## 1.2.30\n\nLater.\n\n## 1.2.3\n\n### New\n\n[Apply](docs/apply.md).\n\n## 1.2.2\n\nOld.\n'
const LINUX = ['linux-amd64', 'linux-arm64', 'linux-amd64-musl', 'linux-arm64-musl']

/** Creates a project, and what the jobs for some systems would have uploaded. */
function createProject(version: string, targets = LINUX) {
  const folder = temporaryFolder()
  writeFileSync(join(folder, 'package.json'), JSON.stringify({version}))
  writeFileSync(join(folder, 'CHANGELOG.md'), CHANGELOG)
  copyFileSync(join(ROOT, 'install.sh'), join(folder, 'install.sh'))

  for (const target of targets) {
    const built = join(folder, 'built', target)
    const names = [
      `nats-${version}-${target}.tar.gz`,
      `nats-${version}-npm.tgz`,
      `nats-${version}.cdx.json`,
    ]

    if (/^linux-\w+$/.test(target)) {
      names.push(`nats_${version}_${target.replace('linux-', '')}.deb`)
    }

    mkdirSync(built, {recursive: true})
    for (const name of names) writeFileSync(join(built, name), target)
    writeChecksums(built)
  }

  // These are the only programs in PATH, and record how they are called.
  const tools = temporaryFolder()
  const recorder = '#!/bin/sh\necho "$*" >> "$0.args"\n/bin/cat >> "$0.stdin"\n'
  for (const name of ['gh', 'docker']) writeFileSync(join(tools, name), recorder, {mode: 0o755})
  const env = {
    PATH: tools,
    GH_TOKEN: crypto.randomUUID(),
    GITHUB_ACTOR: 'me',
    GITHUB_REPOSITORY: 'Acme/nats',
  }

  return {
    folder,
    env,
    readRecord: (name: string) => readFileSync(join(tools, name), 'utf8'),
    run(step: string, ...args: string[]) {
      const script = join(ROOT, 'scripts', 'release', 'run.mjs')
      return spawnSync(process.execPath, [script, step, ...args], {
        cwd: folder,
        env,
        encoding: 'utf8',
      })
    },
  }
}

describe('release check', () => {
  test.each(['1.2.3', '1.2.3-rc.1'])('prints one section of the changelog for %s', (version) => {
    const result = createProject(version).run('check', `v${version}`)
    expect(result).toMatchObject({status: 0, stdout: '### New\n\n[Apply](docs/apply.md).\n'})
  })

  test.each([
    ['1.2.3', 'v1.2.2', 'the tag is v1.2.2, but package.json has the version 1.2.3'],
    ['1.2.3', 'v1.2.3-rc.1', 'the tag is v1.2.3-rc.1, but'],
    ['1.2.3', '', 'name the tag'],
    ['2.0.0', 'v2.0.0', 'CHANGELOG.md has no text below a heading "## 2.0.0"'],
  ])('refuses version %s with the tag "%s"', (version, tag, message) => {
    const result = createProject(version).run('check', tag)
    expect(result).toMatchObject({status: 1, stdout: '', stderr: expect.stringContaining(message)})
  })
})

describe('release gather', () => {
  test('collects the systems that were built, and takes shared files from Linux', () => {
    const {run, folder} = createProject('1.2.3', [...LINUX, 'darwin-arm64'])
    expect(run('gather', 'built').status).toBe(0)

    const packages = join(folder, 'packages')
    const sums = readFileSync(join(packages, 'SHA256SUMS'), 'utf8')
    expect(sums.match(/(?<= {2}).+/g)).toEqual([
      'install.sh',
      'nats-1.2.3-darwin-arm64.tar.gz',
      'nats-1.2.3-linux-amd64-musl.tar.gz',
      'nats-1.2.3-linux-amd64.tar.gz',
      'nats-1.2.3-linux-arm64-musl.tar.gz',
      'nats-1.2.3-linux-arm64.tar.gz',
      'nats-1.2.3-npm.tgz',
      'nats-1.2.3.cdx.json',
      'nats_1.2.3_amd64.deb',
      'nats_1.2.3_arm64.deb',
    ])
    expect(readFileSync(join(packages, 'nats-1.2.3-npm.tgz'), 'utf8')).toBe('linux-amd64')
  })

  test('refuses a release without a Linux system', () => {
    const {run, folder} = createProject('1.2.3', LINUX.slice(1))
    expect(run('gather', 'built').stderr).toContain(
      'lacks nats-1.2.3-linux-amd64.tar.gz, nats_1.2.3_amd64.deb',
    )
    expect(existsSync(join(folder, 'packages'))).toBe(false)
  })

  test('refuses a file that has changed since it was built', () => {
    const {run, folder} = createProject('1.2.3')
    writeFileSync(join(folder, 'built', 'linux-arm64', 'nats_1.2.3_arm64.deb'), 'other')
    expect(run('gather', 'built')).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('arm64.deb is missing or'),
    })
  })
})

describe('the address of a release', () => {
  test.each([
    [{}, 'https://github.com/Acme/nats/releases'],
    [{NATS_RELEASES: 'https://mirror.invalid'}, 'https://mirror.invalid'],
  ])('is where its install.sh downloads from, with %j', (variables, address) => {
    const {run, folder} = createProject('1.2.3')
    run('gather', 'built')

    // This curl keeps the test off the network.
    writeFileSync(join(folder, 'curl'), '#!/bin/sh\nexit 1\n', {mode: 0o755})
    const env = {PATH: `${folder}:${process.env.PATH}`, ...variables}
    const {stderr} = spawnSync('sh', ['packages/install.sh'], {cwd: folder, env, encoding: 'utf8'})
    expect(stderr).toBe(`install.sh: cannot download ${address}/latest/download/SHA256SUMS\n`)
  })

  test('is needed for GitHub, but not for a mirror', () => {
    const {run, env} = createProject('1.2.3')
    env.GITHUB_REPOSITORY = ''
    expect(run('gather', 'built').status).toBe(0)
    expect(run('publish', 'v1.2.3', '--mirror', 'mirror').status).toBe(0)

    env.GITHUB_REPOSITORY = 'Acme/nats'
    expect(run('publish', 'v1.2.3').stderr).toContain('install.sh lacks the address')
  })

  test('must be the name of a repository', () => {
    const {run, env} = createProject('1.2.3')
    env.GITHUB_REPOSITORY = 'https://github.com/Acme/nats'
    expect(run('gather', 'built').stderr).toContain('must have the form OWNER/NAME')
  })
})

describe('release publish', () => {
  test.each([
    ['1.2.3', false],
    ['1.2.3-rc.1', true],
  ])('makes %s the latest release unless it is a prerelease', (version, isPrerelease) => {
    const {run, readRecord, folder} = createProject(version, [...LINUX, 'darwin-arm64'])
    run('gather', 'built')
    expect(run('publish', `v${version}`)).toMatchObject({status: 0, stderr: ''})
    expect(readRecord('docker.args')).toContain(`--tag ghcr.io/acme/nats:${version} `)
    expect(readRecord('docker.args').includes(':latest')).toBe(!isPrerelease)
    expect(readRecord('gh.args').includes('--prerelease --latest=false')).toBe(isPrerelease)
    expect(readRecord('gh.stdin')).toBe(
      `### New\n\n[Apply](https://github.com/Acme/nats/blob/v${version}/docs/apply.md).\n\n` +
        'This release has no executable for darwin-amd64, windows-amd64. Use the npm package there.\n',
    )

    expect(run('publish', `v${version}`, '--mirror', 'mirror').status).toBe(0)
    expect(readdirSync(join(folder, 'mirror')).includes('latest')).toBe(!isPrerelease)
  })
})

test('the bill of materials lists the runtime and each bundled package once', () => {
  const bundledPackages = JSON.parse(readFileSync(join(ROOT, 'dist', 'bundled.json'), 'utf8'))
  const sbom = JSON.parse(
    renderSbom({version: '1.2.3', date: new Date(), bundledPackages, bunVersion: '1.5.0'}),
  )
  const purls: string[] = sbom.components.map(({purl}: {purl: string}) => purl)
  const {version} = JSON.parse(
    readFileSync(join(ROOT, 'node_modules/@nats-io/nats-core/package.json'), 'utf8'),
  )

  expect(purls).toEqual(
    expect.arrayContaining(['pkg:npm/bun@1.5.0', `pkg:npm/%40nats-io/nats-core@${version}`]),
  )
  expect(purls.filter((purl) => /vitest|esbuild/.test(purl))).toEqual([])
  expect(new Set(purls).size).toBe(purls.length)
})
