import {slim} from './slim.mjs'

/** For `npm run test:coverage`: readable code with source maps. */
export const sourceMaps = process.env.SOURCE_MAPS && {sourcemap: 'inline', sourcesContent: false}

/** Options of esbuild for all bundles. */
export const bundling = {
  bundle: true,
  platform: 'node',
  target: 'node26',
  legalComments: 'none',
  logLevel: 'warning',
  write: false,
  metafile: true,
  plugins: [slim],
  ...(sourceMaps || {minifySyntax: true, minifyWhitespace: true}),
}
