// Ends a script with one line instead of a stack trace if Node is too old, or if the tools for the
// build are missing.
import {createRequire} from 'node:module'

if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error(`error: Node ${process.versions.node} is too old: install Node 26 or newer`)
  process.exit(1)
}

try {
  createRequire(import.meta.url).resolve('esbuild')
} catch {
  console.error('error: the dependencies for the build are missing: run `npm ci --include=dev`')
  process.exit(1)
}
