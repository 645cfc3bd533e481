// Ends a script with one line instead of a stack trace if the tools for the build are missing.
import {createRequire} from 'node:module'

try {
  createRequire(import.meta.url).resolve('esbuild')
} catch {
  console.error('error: the dependencies for the build are missing: run `npm ci --include=dev`')
  process.exit(1)
}
