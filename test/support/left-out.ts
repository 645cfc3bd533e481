import {readdirSync} from 'node:fs'

/** `npm test` runs these folders of test/, and the files directly in it. */
export const QUICK_FOLDERS = ['completion', 'lib', 'sessions']

export const listOtherFolders = (): string[] =>
  readdirSync('test', {withFileTypes: true})
    .filter((entry) => entry.isDirectory())
    .map(({name}) => name)
    .filter((name) => name !== 'support' && !QUICK_FOLDERS.includes(name))

/** Prints the last line of `npm test`; vitest calls it. */
export function teardown(): void {
  console.log(`Left out: test/{${listOtherFolders()}}. To run everything: npm run test:all`)
}
