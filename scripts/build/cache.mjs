import {createHash} from 'node:crypto'
import {mkdirSync, readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {dirname, join, resolve} from 'node:path'

/** These count as inputs of every text. The last one is npm's list of the installed packages. */
const SETTINGS = ['package.json', 'tsconfig.json', 'node_modules/.package-lock.json']

/**
 * Returns a text from .cache/ if its inputs have the same content, and creates it otherwise. Other
 * settings or scripts also create it again, as does a file that is added to src/ or removed.
 *
 * @param {string} root the folder of package.json
 * @param {string} name the name in the cache
 * @param {() => Promise<{text: string, inputs: string[]}>} create `inputs` are the paths of the files
 *   that it has read
 */
export async function cached(root, name, create) {
  const file = join(root, '.cache', `${name}.json`)
  const settings = SETTINGS.map((path) => join(root, path))
  const common = [...settings, ...listFiles(join(root, 'scripts'))]
  const sources = listFiles(join(root, 'src'))

  // These are read first, because a file may be edited while the text is created.
  const hashes = new Map([...common, ...sources].map((path) => [path, hash(readFileSync(path))]))
  const computeKey = (inputs) => {
    const contents = [...common, ...inputs].map((path) => hashes.get(resolve(path)))
    return hash(JSON.stringify([sources, contents]))
  }

  const entry = readEntry(file)
  if (entry && entry.key === computeKey(entry.inputs)) return entry.text

  const {text, inputs} = await create()
  writeEntry(file, {key: computeKey(inputs), inputs, text})
  return text
}

/**
 * Converts texts, except those whose result .cache/ has from the last call.
 *
 * @param {string[]} texts
 * @param {(text: string) => Promise<string>} convert
 * @param {{root: string, name: string, recipe: string}} cache `recipe` is everything else that the
 *   results depend on
 */
export async function convertCached(texts, convert, {root, name, recipe}) {
  const file = join(root, '.cache', `${name}.json`)
  const known = readEntry(file) ?? {}
  const used = {}
  const results = []
  for (const text of texts) {
    const key = hash(`${recipe}\0${text}`)
    used[key] = known[key] ?? (await convert(text))
    results.push(used[key])
  }

  writeEntry(file, used)
  return results
}

function writeEntry(file, entry) {
  mkdirSync(dirname(file), {recursive: true})
  writeFileSync(file, JSON.stringify(entry))
}

const hash = (content) => createHash('sha256').update(content).digest('hex')

const listFiles = (folder) =>
  readdirSync(folder, {recursive: true, withFileTypes: true})
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort()

/** A missing or damaged file is no entry. */
function readEntry(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'))
  } catch {
    return undefined
  }
}
