import {readdirSync, readFileSync} from 'node:fs'
import {dirname, join, sep} from 'node:path'
import {defineConfig, mergeConfig} from 'vitest/config'
import config from './vitest.config.ts'

const SUPPORT = join('test', 'support')

/**
 * Whether a file, or a module of test/support that it uses, imports the one that finds servers.
 */
function needsServer(file: string): boolean {
  const text = readFileSync(file, 'utf8')
  const imported = [...text.matchAll(/from '(\.[^']+)'/g)].map(([, path]) =>
    join(dirname(file), path!),
  )

  return imported.some(
    (path) =>
      path === join(SUPPORT, 'servers', 'versions.ts') ||
      (path.startsWith(SUPPORT) && needsServer(path)),
  )
}

const units = readdirSync('test/lib', {recursive: true, encoding: 'utf8'})
  .filter((name) => name.endsWith('.test.ts'))
  .map((name) => join('test', 'lib', name))

/** Patterns have slashes, also on Windows. */
const toPattern = (file: string) => file.replaceAll(sep, '/')

/** Only the unit tests that need no server. */
export default mergeConfig(
  {...config, test: {...config.test, include: [], globalSetup: 'test/support/global-setup.ts'}},
  defineConfig({test: {include: units.filter((file) => !needsServer(file)).map(toPattern)}}),
)
