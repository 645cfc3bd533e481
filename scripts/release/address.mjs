// The sources have no address of their repository. A release fills in that of GITHUB_REPOSITORY.

/** @returns {string | undefined} the URL of the repository that is being released */
export function readAddress() {
  const repository = process.env.GITHUB_REPOSITORY
  if (!repository) return undefined
  if (!/^[\w.-]+\/[\w.-]+$/.test(repository)) {
    throw new Error(`GITHUB_REPOSITORY is ${repository}, but must have the form OWNER/NAME`)
  }
  return `https://github.com/${repository}`
}

/** Returns the text of install.sh with the address of the releases, if there is one. */
export function fillInAddress(script) {
  const address = readAddress()
  if (!address) return script
  return script.replace(/^default_releases=.*/m, `default_releases=${address}/releases`)
}
