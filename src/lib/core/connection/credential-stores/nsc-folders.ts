import {existsSync} from 'node:fs'
import {join, resolve} from 'node:path'
import {isObject} from '#core/base/json.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import {readTextIfExists} from '#core/os/files.ts'
import {configFolder, dataHome, homeFolder} from '#core/os/platform.ts'

// Where the store is. Files are searched in all of these folders; new ones go to the first.

export const nscFolder = (): string => join(dataHome(), 'nats', 'nsc')

/** `store_root` in the settings of nsc. */
function findStoreRoot(): string | undefined {
  const {NSC_HOME} = process.env
  const homes = NSC_HOME ? [NSC_HOME] : [join(configFolder(), 'nsc'), join(homeFolder(), '.nsc')]
  const file = homes.map((home) => join(home, 'nsc.json')).find(existsSync)
  const settings = file && parseJsonDocument(file, readTextIfExists(file) ?? '{}')
  const root = isObject(settings) ? settings.store_root : undefined
  return typeof root === 'string' && root !== '' ? resolve(root) : undefined
}

/** The folders with operators. The usual one keeps its precedence if it exists. */
export function listStoreFolders(): string[] {
  const usual = join(nscFolder(), 'stores')
  const root = findStoreRoot()
  if (root === undefined) return [usual]
  return existsSync(usual) ? [usual, root] : [root]
}

/** The folders with seeds and credentials. Early versions of nsc used ~/.nkeys. */
export function listKeyFolders(): string[] {
  const {NKEYS_PATH} = process.env
  const usual = [join(nscFolder(), 'keys'), join(homeFolder(), '.nkeys')]
  return NKEYS_PATH ? [resolve(NKEYS_PATH), ...usual] : usual
}

/** The first of these folders that has a path, or else the place for a new one. */
export function locate(folders: string[], ...names: string[]): string {
  const paths = folders.map((folder) => join(folder, ...names))
  return paths.find(existsSync) ?? paths[0]!
}

/** `keys/A/BC/ABC….nk`, or `keys/A/PQ2/QR/APQ2QR….nk` for the ID of a post-quantum key. */
export function locateSeed(id: string): string {
  const folders = id.startsWith('PQ', 1) ? [id.slice(1, 4), id.slice(4, 6)] : [id.slice(1, 3)]
  return locate(listKeyFolders(), 'keys', id.charAt(0), ...folders, `${id}.nk`)
}
