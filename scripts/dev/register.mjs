// Lets Node import src/, and defines what the build would insert (src/globals.d.ts).
import {readFileSync} from 'node:fs'
// A named import would fail on an older Node before the check below can explain why.
import module from 'node:module'
import '../build/check-dependencies.mjs'

const {version} = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'))
Object.assign(globalThis, {VERSION: version, EXECUTABLE: '', FROM_SOURCE: true})

// Like `node --conditions=development`, but only for the `imports` of our package.json.
module.registerHooks({
  resolve(specifier, context, next) {
    if (specifier !== '#loader') return next(specifier, context)
    return next(specifier, {...context, conditions: [...context.conditions, 'development']})
  },
})
