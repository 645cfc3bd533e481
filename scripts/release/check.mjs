// Checks that a tag can be released, before anything is built, and prints its release notes:
//
//   npm run release -- check v0.5.0
import {runScript} from '../lib/run-script.mjs'
import {readRelease} from './version.mjs'

await runScript(() => console.log(readRelease(process.argv[2]).notes))
