// Builds packages/ for this machine, and tries its executable.
import {execFileSync} from 'node:child_process'
import {runScript} from '../lib/run-script.mjs'

const runNode = (...args) => execFileSync(process.execPath, args, {stdio: 'inherit'})

await runScript(() => {
  runNode('scripts/build/build.mjs')
  runNode('bin/nats.js', 'server', 'install', '--version', '2.15.1')
  runNode('scripts/package/package.mjs')
  runNode('scripts/release/smoke.mjs')
})
