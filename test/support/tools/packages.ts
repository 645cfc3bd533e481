import {existsSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {delimiter, join} from 'node:path'
import {runTool} from '../../../src/lib/topics/server-run/processes.ts'

const inPath = (names: string[]): string | undefined =>
  (process.env.PATH ?? '')
    .split(delimiter)
    .flatMap((folder) => names.map((name) => join(folder, name)))
    .find((path) => existsSync(path))

/** Test files run in parallel, but apt-get does not wait for other processes. */
const apt = (...words: string[]) =>
  runTool('flock', [join(tmpdir(), 'nats-test-apt.lock'), 'apt-get', ...words])

/**
 * Finds a program by one of its names. As root, it installs missing Debian packages.
 *
 * @returns undefined if it is not available
 */
export async function findProgram(names: string[], packages = names): Promise<string | undefined> {
  const found = inPath(names)
  if (found || process.getuid?.() !== 0 || !existsSync('/usr/bin/apt-get')) return found

  try {
    await apt('update', '--quiet')
    await apt('install', '--yes', '--quiet', '--no-install-recommends', ...packages)
  } catch (error) {
    console.error(`${packages.join(', ')} cannot be installed: ${(error as Error).message}`)
  }

  return inPath(names)
}
