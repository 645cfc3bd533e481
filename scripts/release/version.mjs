import {readFileSync} from 'node:fs'

/**
 * Reads what a tag releases from package.json and CHANGELOG.md in the current folder.
 *
 * @param {string | undefined} tag
 * @throws if the tag differs from package.json, or the changelog has no section for it
 */
export function readRelease(tag) {
  const {version} = JSON.parse(readFileSync('package.json', 'utf8'))
  if (!tag) throw new Error(`name the tag, for example v${version}`)
  if (tag !== `v${version}`) {
    throw new Error(
      `the tag is ${tag}, but package.json has the version ${version}: change it, or use the tag v${version}`,
    )
  }

  // A prerelease needs no section of its own.
  const [finalVersion] = version.split('-')
  const changelog = readFileSync('CHANGELOG.md', 'utf8')
  const notes = findSection(changelog, version) ?? findSection(changelog, finalVersion)
  if (!notes) {
    throw new Error(
      `CHANGELOG.md has no text below a heading "## ${finalVersion}": add the changes there`,
    )
  }

  return {tag, version, notes, isPrerelease: version !== finalVersion}
}

/** The text below `## VERSION`, which a date may follow. */
function findSection(changelog, version) {
  for (const section of changelog.split(/^## /m).slice(1)) {
    const [heading, ...lines] = section.split(/\r?\n/)
    if (heading.split(' ')[0] === version) return lines.join('\n').trim()
  }
  return undefined
}
