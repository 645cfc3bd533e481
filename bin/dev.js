#!/usr/bin/env node
// Runs the program from src/, without a build. The threads of a benchmark start here too.
'use strict'

const {isMainThread} = require('node:worker_threads')

async function run() {
  await import('../scripts/dev/register.mjs')
  if (isMainThread) return (await import('../src/main.ts')).start()
  // biome-ignore lint/style/noRestrictedImports: bin/ has its own package.json
  await import('../src/lib/topics/bench/run/thread.ts')
}

run()
