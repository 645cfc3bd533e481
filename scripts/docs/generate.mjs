// Builds the program, and writes the generated files that are committed.
import {writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {cached} from '../build/cache.mjs'
import {writeManifest} from '../build/manifest.mjs'
import {writeDocs} from './docs.mjs'
import {describeOutputs, formatShapes} from './shapes.mjs'

const root = join(import.meta.dirname, '..', '..')

/** Writes the result of a script's function `generate`, which also names the files of its types. */
async function writeJson(path, script) {
  const text = await cached(root, script, async () => {
    // Vite lists the modules that the script imports, which the cache needs.
    const {runnerImport} = await import('vite')
    const {module, dependencies} = await runnerImport(join(root, 'scripts', 'docs', script))
    const {result, sources} = module.generate()
    return {text: `${JSON.stringify(result, null, 2)}\n`, inputs: [...dependencies, ...sources]}
  })
  await writeFile(join(root, path), text)
}

// The JSON Schemas of messages for `nats schema`, and the fields that filters can use.
await writeJson('src/lib/topics/schema/schemas.json', 'schemas.ts')
await writeJson('src/lib/core/expression/server-fields.json', 'fields.ts')

// The JSON that each command prints, for `nats help --json` and the pages.
const outputs = await describeOutputs(root)
await writeFile(join(root, 'src/shapes.json'), formatShapes(outputs))

await import('../build/build.mjs')
await writeManifest(root)
await writeDocs(outputs)
