// Writes the files that are generated from types: the JSON Schemas of messages for `nats schema`,
// the fields that filters can use, and the JSON that each command prints for `nats help --json`.
import {writeFile} from 'node:fs/promises'
import {join} from 'node:path'
import {runnerImport} from 'vite'
import {describeOutputs, formatShapes} from './shapes.mjs'

const root = join(import.meta.dirname, '..')

// Vite runs TypeScript, which Node 20 cannot.
const {module} = await runnerImport(join(root, 'scripts', 'schemas.ts'))
await writeFile(
  join(root, 'src/lib/topics/schema/schemas.json'),
  `${JSON.stringify(module.makeSchemas(), null, 2)}\n`,
)
const {module: fields} = await runnerImport(join(root, 'scripts', 'fields.ts'))
const serverFields = JSON.stringify(fields.describeServerFields(), null, 2)
await writeFile(join(root, 'src/lib/core/expression/server-fields.json'), `${serverFields}\n`)
await writeFile(join(root, 'src/shapes.json'), formatShapes(await describeOutputs(root)))
