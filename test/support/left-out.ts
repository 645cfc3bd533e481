import type {TestProject} from 'vitest/node'

/** Prints the last line of `npm test`; vitest calls it. */
export default function setup({vitest}: TestProject): () => void {
  return () => {
    if (!vitest.projects.every(({name}) => name === 'quick')) return
    console.log('Left out: the .slow, .long and .timed files. To run everything: npm run test:all')
  }
}
