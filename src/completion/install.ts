import {dirname, join} from 'node:path'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {makeFolder, readTextIfExists, replaceFile} from '#core/os/files.ts'
import {dataHome, homeFolder} from '#core/os/platform.ts'
import type {ShellAdapter} from './shells.ts'

/**
 * Writes the script to the file that the shell loads, and changes no other file.
 *
 * @returns the file, and instructions for the user
 * @throws CliError (8) when the file exists with other content
 */
export function install(
  {script, locateScript}: ShellAdapter,
  {force}: {force?: boolean},
): {file: string; next: string} {
  const {file, next} = locateScript({
    data: dataHome(),
    config: process.env.XDG_CONFIG_HOME || join(homeFolder(), '.config'),
  })
  const before = readTextIfExists(file)
  if (before !== undefined && before !== script && !force) {
    throw new CliError(`${file} exists with different content`, {
      exitCode: ExitCode.Conflict,
      hint: 'replace it with --force',
    })
  }

  makeFolder(dirname(file))
  replaceFile(file, script, 0o644)
  return {file, next}
}
