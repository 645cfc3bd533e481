import {readdir, readFile} from 'node:fs/promises'
import {join} from 'node:path'

/** Finds the packages that esbuild's `inputs` belong to, with their licences. */
export async function findBundledPackages(inputs, root) {
  const packages = new Set()
  for (const input of Object.keys(inputs)) {
    const folder = input.match(/^(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//)?.[1]
    if (folder) packages.add(folder)
  }

  return Promise.all(
    [...packages].sort().map(async (folder) => {
      const {name, version, license} = JSON.parse(
        await readFile(join(root, folder, 'package.json'), 'utf8'),
      )
      const file = (await readdir(join(root, folder))).find((entry) => /^licen[cs]e/i.test(entry))
      const text = file ? await readFile(join(root, folder, file), 'utf8') : `Licence: ${license}\n`
      return {name, version, license, text}
    }),
  )
}

export function renderLicences(packages) {
  const texts = packages.map(({name, version, text}) => `${name} ${version}\n\n${text}`)
  return texts.join(`\n${'-'.repeat(80)}\n\n`)
}
