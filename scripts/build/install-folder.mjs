// Chooses the folder for the executable, and puts it there, by the same rules as install.sh.
import {
  accessSync,
  constants,
  copyFileSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
} from 'node:fs'
import {homedir} from 'node:os'
import {delimiter, join, resolve} from 'node:path'
import {PROGRAM, SYSTEM} from '../lib/system.mjs'

/**
 * The Go client has the same name and prints its version in the same way, but has no such variable.
 */
const OWN_TEXT = 'NATS_SHELL_CONTEXT'

const listPath = () => (process.env.PATH ?? '').split(delimiter).map((folder) => resolve(folder))
/** Also finds a link whose target is missing. */
const inspect = (path) => lstatSync(path, {throwIfNoEntry: false})

function isAccessible(path, mode) {
  try {
    accessSync(path, mode)
    return true
  } catch {
    return false
  }
}

function makeWritable(folder) {
  try {
    mkdirSync(folder, {recursive: true})
  } catch {
    return false
  }
  return isAccessible(folder, constants.W_OK)
}

/** Finds the first folder of PATH that people use for their own programs and can write to. */
export function findDefaultFolder() {
  const usual = [
    join(homedir(), '.local', 'bin'),
    join(homedir(), 'bin'),
    '/usr/local/bin',
    '/opt/homebrew/bin',
  ]
  return usual.find((folder) => listPath().includes(folder) && makeWritable(folder)) ?? usual[0]
}

/**
 * Creates the folder.
 *
 * @throws if the executable cannot be installed there
 */
export function prepareFolder(folder) {
  const path = join(folder, PROGRAM)
  if (!makeWritable(folder)) {
    throw new Error(`cannot write to ${folder}; choose another folder with --dir`)
  }
  if (inspect(path)?.isDirectory()) {
    throw new Error(`${path} is a folder; choose another place with --dir`)
  }
}

function isEarlierInstallation(path) {
  return (
    inspect(path).isFile() &&
    isAccessible(path, constants.R_OK) &&
    readFileSync(path).includes(OWN_TEXT)
  )
}

function findBackupName(path) {
  let name = `${path}.old`
  for (let number = 2; inspect(name); number++) name = `${path}.old.${number}`
  return name
}

/**
 * Copies the executable to a folder. Another program with its name is kept.
 *
 * @returns {string[]} lines that say what was done
 */
export function placeExecutable(file, folder, version) {
  const path = join(folder, PROGRAM)
  const installed = `Installed nats ${version} as ${path}`

  // Copying can fail half-way, renaming cannot.
  const draft = `${path}.new.${process.pid}`
  try {
    copyFileSync(file, draft)
    if (!inspect(path)) {
      renameSync(draft, path)
      return [`${installed}. To undo this: rm '${path}'`]
    }

    if (isEarlierInstallation(path)) {
      renameSync(draft, path)
      return [`${installed}, in place of the earlier installation.`]
    }

    const backup = findBackupName(path)
    renameSync(path, backup)
    renameSync(draft, path)
    const otherName = join(folder, PROGRAM.replace('nats', 'nats-go'))
    return [
      `${installed}. To undo this: mv '${backup}' '${path}'`,
      `The program that had this name is now ${backup}. To use both: mv -i '${backup}' '${otherName}'`,
    ]
  } finally {
    rmSync(draft, {force: true})
  }
}

/** Says whether typing `nats` runs the executable in a folder. */
export function describePath(folder) {
  const folders = listPath()
  if (!folders.includes(folder)) {
    const command =
      SYSTEM === 'windows'
        ? `[Environment]::SetEnvironmentVariable('Path', '${folder};' + [Environment]::GetEnvironmentVariable('Path', 'User'), 'User')`
        : `export PATH="${folder}:$PATH"`
    return `The folder is not in your PATH. Add it: ${command}`
  }

  const earlier = folders.slice(0, folders.indexOf(folder)).map((other) => join(other, PROGRAM))
  const other = earlier.find(
    (path) => isAccessible(path, constants.X_OK) && !isSameFile(path, join(folder, PROGRAM)),
  )
  return other
    ? `Another nats comes first in PATH: ${other}`
    : 'The folder is in your PATH. Try: nats --help'
}

/** PATH often has a folder twice, such as /bin and /usr/bin. */
const isSameFile = (first, second) => realpathSync(first) === realpathSync(second)
