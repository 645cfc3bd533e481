import {spawnSync} from 'node:child_process'
import {join} from 'node:path'

/**
 * Runs the script that the first argument names, with the other arguments. Without a known name,
 * it lists the names. It imports no package, because a release is checked before `npm ci`.
 *
 * @param {string} usage
 * @param {string} folder the folder of the scripts
 * @param {{[name: string]: [file: string, summary: string]}} scripts
 */
export function runNamed(usage, folder, scripts) {
  const [name, ...args] = process.argv.slice(2)
  if (!Object.hasOwn(scripts, name)) {
    if (name && !name.startsWith('-')) console.error(`error: unknown name: ${name}\n`)
    console.error(`Usage: ${usage}\n\n${listNames(scripts)}`)
    process.exit(2)
  }

  const [file] = scripts[name]
  const program = file.endsWith('.sh') ? 'sh' : process.execPath
  const {status, error} = spawnSync(program, [join(folder, file), ...args], {stdio: 'inherit'})
  if (error) console.error(`error: ${error.message}`)
  process.exit(status ?? 1)
}

function listNames(scripts) {
  const width = Math.max(...Object.keys(scripts).map((name) => name.length))
  return Object.entries(scripts)
    .map(([name, [, summary]]) => `  ${name.padEnd(width)}  ${summary}`)
    .join('\n')
}
