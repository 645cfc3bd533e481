const REQUIRED_TARGETS = ['linux-amd64', 'linux-arm64', 'linux-amd64-musl', 'linux-arm64-musl']
/** A release goes ahead without these. */
export const OPTIONAL_TARGETS = ['darwin-amd64', 'darwin-arm64', 'windows-amd64']

export const nameArchive = (version, target) => `nats-${version}-${target}.tar.gz`

/** The files without which there is no release. */
export function listRequiredFiles(version, targets = REQUIRED_TARGETS) {
  const debian = targets.filter((target) => /^linux-\w+$/.test(target))
  return [
    ...targets.map((target) => nameArchive(version, target)),
    ...debian.map((target) => `nats_${version}_${target.replace('linux-', '')}.deb`),
    `nats-${version}-npm.tgz`,
    `nats-${version}.cdx.json`,
  ]
}
