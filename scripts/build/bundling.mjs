import {join} from 'node:path'
import {slim} from './slim.mjs'

/** Options of esbuild for all bundles. */
export const bundling = {
  bundle: true,
  platform: 'node',
  target: 'node20',
  legalComments: 'none',
  logLevel: 'warning',
  write: false,
  metafile: true,
  plugins: [slim],
  inject: [join(import.meta.dirname, 'slim', 'clock.mjs')],
  minifySyntax: true,
  minifyWhitespace: true,
}
