import {execFileSync} from 'node:child_process'
import {chmod, copyFile, mkdir, readdir, readFile, rm, writeFile} from 'node:fs/promises'
import {dirname, join} from 'node:path'
import {gzipSync} from 'node:zlib'

/** The paths of installed files in the Debian package. */
const PLACES = {
  nats: 'usr/bin/nats',
  // Scanners of images look for it. Slim images omit /usr/share/doc.
  'nats.cdx.json': 'usr/share/nats/nats.cdx.json',
  'completions/nats.bash': 'usr/share/bash-completion/completions/nats',
  'completions/_nats': 'usr/share/zsh/vendor-completions/_nats',
  'completions/nats.fish': 'usr/share/fish/vendor_completions.d/nats.fish',
}

const COPYRIGHT = `nats is licensed under the Apache License 2.0, which is in /usr/share/common-licenses/Apache-2.0.

It contains a JavaScript runtime and packages of others, whose licences are in THIRD-PARTY.txt.gz beside this file.
`

const OVERRIDES = `# The program contains its runtime, with the libraries that this was built with.
nats: embedded-library *
# Its sections are those of the runtime's own releases.
nats: hardening-no-pie *
# strip cannot read executables that Bun has compiled.
nats: unstripped-binary-or-object *
`

/**
 * Creates a Debian package of the installation that scripts/package/package.mjs has staged in `folder`.
 *
 * @param author the author of the last commit, used as the maintainer unless DEBFULLNAME and
 *   DEBEMAIL are set
 * @param output the folder for the package
 */
export async function makeDebianPackage({folder, version, date, author, output}) {
  const architecture = run('dpkg', ['--print-architecture'])
  const {DEBFULLNAME, DEBEMAIL} = process.env
  const maintainer = DEBFULLNAME && DEBEMAIL ? `${DEBFULLNAME} <${DEBEMAIL}>` : author

  // For dpkg, only a tilde sorts a prerelease before its release. GitHub would remove it from the
  // name of the file.
  const debianVersion = version.replaceAll('-', '~')
  const root = join(output, 'debian')
  const put = async (path, content) => {
    await mkdir(dirname(join(root, path)), {recursive: true})
    await writeFile(join(root, path), content)
  }

  for (const [from, to] of Object.entries(PLACES)) {
    await mkdir(dirname(join(root, to)), {recursive: true})
    await copyFile(join(folder, from), join(root, to))
  }

  await chmod(join(root, PLACES.nats), 0o755)
  for (const page of await readdir(join(folder, 'man'))) {
    await put(
      `usr/share/man/man1/${page}.gz`,
      gzipSync(await readFile(join(folder, 'man', page)), {level: 9}),
    )
  }

  const changes = `nats (${debianVersion}) unstable; urgency=medium\n\n  * Release ${version}.\n\n -- ${maintainer}  ${date.toUTCString().replace('GMT', '+0000')}\n`
  await put('usr/share/doc/nats/changelog.gz', gzipSync(changes, {level: 9}))
  await put('usr/share/doc/nats/copyright', COPYRIGHT)
  await put(
    'usr/share/doc/nats/THIRD-PARTY.txt.gz',
    gzipSync(await readFile(join(folder, 'THIRD-PARTY.txt')), {level: 9}),
  )
  await put('usr/share/lintian/overrides/nats', OVERRIDES)
  await put(
    'DEBIAN/control',
    control({version: debianVersion, architecture, maintainer, depends: await libraries(root)}),
  )

  run('dpkg-deb', [
    '--root-owner-group',
    '--build',
    root,
    join(output, `nats_${version}_${architecture}.deb`),
  ])
  await rm(root, {recursive: true})
}

const control = ({version, architecture, maintainer, depends}) => `Package: nats
Version: ${version}
Architecture: ${architecture}
Maintainer: ${maintainer}
Depends: ${depends}
Suggests: nats-server
Section: net
Priority: optional
Description: command line for NATS
 Publish and subscribe, requests and replies, streams and consumers, key-value
 buckets and object stores, saved contexts, benchmarks, and servers of your own
 to try things on. It takes the flags and the context files of the Go client.
`

/** The packages with the shared libraries that the program needs, with their versions. */
async function libraries(root) {
  // dpkg-shlibdeps expects the layout of a source package.
  await mkdir(join(root, 'debian'))
  await writeFile(
    join(root, 'debian', 'control'),
    'Source: nats\n\nPackage: nats\nArchitecture: any\n',
  )

  const found = run('dpkg-shlibdeps', ['-O', `-e${PLACES.nats}`], {cwd: root})
  await rm(join(root, 'debian'), {recursive: true})
  return found.replace('shlibs:Depends=', '')
}

const run = (command, args, options) =>
  execFileSync(command, args, {encoding: 'utf8', ...options}).trim()
