// Lets Node import src/, and defines what the build would insert (src/globals.d.ts).
import {readFileSync} from 'node:fs'
import {register} from 'node:module'
import {register as registerTypeScript} from 'tsx/esm/api'

const {version} = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'))
Object.assign(globalThis, {VERSION: version, EXECUTABLE: '', FROM_SOURCE: true})

registerTypeScript()
register('./conditions.mjs', import.meta.url)
