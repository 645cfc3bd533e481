// Writes the address of this repository, which is `repository` in package.json, into install.sh and
// the pages.
import {readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'

const root = join(import.meta.dirname, '..')
const read = (name) => readFileSync(join(root, name), 'utf8')
const address = JSON.parse(read('package.json')).repository.replace('github:', '')
const [, earlier] = read('install.sh').match(/github\.com\/([^/]+\/[^/]+)\/releases/)
const pages = readdirSync(join(root, 'docs'), {recursive: true}).filter((name) =>
  name.endsWith('.md'),
)
for (const name of ['install.sh', 'README.md', ...pages.map((page) => join('docs', page))]) {
  writeFileSync(join(root, name), read(name).replaceAll(earlier, address))
}
