import {spawnSync} from 'cross-spawn'

/**
 * Runs npm, which is a batch file on Windows.
 *
 * @param {string[]} args
 * @param {string} [cwd]
 * @returns {string} its stdout
 * @throws if it fails
 */
export function npm(args, cwd) {
  const {status, stdout, stderr, error} = spawnSync('npm', args, {cwd, encoding: 'utf8'})
  if (status === 0) return stdout.trim()
  throw error ?? new Error(`npm ${args.join(' ')}: ${stderr}`)
}

/**
 * Runs `npm pack` for one package.
 *
 * @param {string[]} args
 * @param {string} cwd
 * @returns {{name: string, filename: string, files: {path: string}[]}} npm's description of the
 *   package
 */
export function pack(args, cwd) {
  // npm 11 prints an array, npm 12 an object with the names of the packages as keys.
  const [packed] = Object.values(JSON.parse(npm(['pack', '--json', ...args], cwd)))
  return packed
}
