import {readFile} from 'node:fs/promises'
import {join} from 'node:path'

// Modules that libraries load although this program rarely or never needs them.
// docs/contributing/dependencies.md explains the largest ones.

const here = (file) => join(import.meta.dirname, 'slim', file)

/** Only oclif's parser and base class are used. */
const OCLIF_UNUSED =
  /^(clean-stack|indent-string|wrap-ansi|(\.\.?\/)+(config|help|help\/index|help\/util|ux|ux\/list|ux\/theme|ux\/write|logger|screen|performance|handle|warn|errors\/pretty-print|util\/fs))$/

/** Files whose text is changed. */
const OCLIF_FILES = /@oclif[\\/]core[\\/]lib[\\/](command|args|flags|parser[\\/]parse)\.js$/

/** Modules by name and importer, with their replacements. */
const PATCHES = {
  // Signatures: node:crypto is a hundred times faster.
  nacl: [[/^\.\/nacl(\.js)?$/, /@nats-io[\\/]nkeys/, 'nacl.cjs']],
  // src/lib/core/connection/login/credentials.ts loads nkeys only for a login that needs it.
  nkeys: [[/^\.\/nkeys(\.js)?$/, /@nats-io[\\/]nats-core/, 'no-nkeys.mjs']],
  histogram: [
    // 50 KB of WebAssembly, and a zlib in JavaScript.
    [/^\.\/wasm$/, /hdr-histogram-js/, 'no-wasm.cjs'],
    [/^pako/, /hdr-histogram-js/, 'zlib.cjs'],
    // Creates number formatters when it is loaded.
    [/^\.\/HistogramLogWriter$/, /hdr-histogram-js/, 'unused.cjs'],
  ],
  // Only gauges and counters are used. The others need parts of Bun that the executable lacks.
  prometheus: [
    [
      /^\.\/lib\/(cluster|defaultMetrics|histogram|pushgateway|summary|worker)$/,
      /@prometheus-io[\\/]client/,
      'unused.cjs',
    ],
  ],
}

/** `npm run bench -- patches` compiles the program without each of them. */
const isWanted = (name) => name !== process.env.WITHOUT_PATCH
const REPLACED = Object.entries(PATCHES).flatMap(([name, rules]) => (isWanted(name) ? rules : []))

/** The rules that have not matched yet, in any build of this process. */
const unmatched = new Set([OCLIF_UNUSED, OCLIF_FILES, ...REPLACED.map(([name]) => name)])

/**
 * Call this after the last bundle. A rule stops matching when a library renames a module, which
 * would then be bundled unnoticed.
 *
 * @throws if a rule has not matched
 */
export function checkAllRulesMatched() {
  if (unmatched.size === 0) return
  const rules = [...unmatched].join('\n')
  throw new Error(
    `these rules of scripts/build/slim.mjs match no module; correct or remove them:\n${rules}`,
  )
}

/**
 * oclif listens to errors of stdout, for which Node and Bun open it as a stream. Bun then leaves a
 * shared stdout non-blocking, so that other programs fail.
 */
function withoutStdoutListener(text, path) {
  if (!path.endsWith('command.js')) return text
  const contents = text.replace(/^process\.stdout\.on\(.*?^\}\);$/ms, '')
  if (contents === text) throw new Error(`${path} no longer listens to errors of stdout`)
  return contents
}

/** An esbuild plugin that replaces these modules. */
export const slim = {
  name: 'slim',
  setup(build) {
    build.onResolve({filter: OCLIF_UNUSED}, ({importer, path}) => {
      if (!isWanted('oclif') || !/@oclif[\\/]core[\\/]lib/.test(importer)) return undefined
      // The parser's own ./help is needed.
      if (path === './help' && /[\\/]parser[\\/]/.test(importer)) return undefined
      unmatched.delete(OCLIF_UNUSED)
      return {path: here('oclif.cjs')}
    })

    for (const [filter, asking, file] of REPLACED) {
      build.onResolve({filter}, ({importer}) => {
        if (!asking.test(importer)) return undefined
        unmatched.delete(filter)
        return {path: here(file)}
      })
    }

    build.onLoad({filter: OCLIF_FILES}, async ({path}) => {
      unmatched.delete(OCLIF_FILES)
      const text = await readFile(path, 'utf8')
      // Bun does not let plugins resolve modules of Node.
      const contents = text.replaceAll(/require\("node:(os|readline|url|util)"\)/g, '{}')
      if (contents === text) throw new Error(`${path} no longer loads modules of Node`)
      return {contents: withoutStdoutListener(contents, path), loader: 'js'}
    })
  },
}
