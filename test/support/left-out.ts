/** Prints the last line of `npm test`; vitest calls it. */
export function teardown(): void {
  console.log('Left out: the files with .slow in their name. To run everything: npm run test:all')
}
