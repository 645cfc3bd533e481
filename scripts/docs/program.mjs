import {readFileSync} from 'node:fs'
import {createRequire} from 'node:module'
import {join} from 'node:path'

/**
 * Returns the output of `nats help --json` for a build.
 *
 * @param build the folder of the build
 */
export function describeBuild(build) {
  const {describeProgram} = createRequire(import.meta.url)(join(build, 'help-json.cjs'))
  const readFile = (name) => readFileSync(join(build, name), 'utf8')
  return describeProgram('', JSON.parse(readFile('index.json')), readFile)
}

/**
 * Marks up a help text: text in backticks, flags, variables and templates are code.
 *
 * @param code renders code
 * @param plain renders other text
 */
export const markUp = (text, code, plain) =>
  text
    .split(/(`[^`]*`|--[a-z][a-z-]*[a-z]|\{\{.*?\}\}|\$?\b[A-Z]+_[A-Z_…]+(?:[=/][\w/]+)?)/)
    .map((part, i) => (i % 2 === 0 ? plain(part) : code(part.replace(/^`(.*)`$/s, '$1'))))
    .join('')

/** `Impact: reads; with --ack: deletes.` */
export function describeImpact({impact, flags}) {
  const exceptions = flags
    .filter((flag) => flag.impact)
    .map((flag) => `with --${flag.name}: ${flag.impact}`)
  return `Impact: ${[impact, ...exceptions].join('; ')}.`
}

/** The flags of a command by their heading, which is undefined if it has few. */
export function splitByGroup(flags) {
  const titles = [...new Set(flags.map(({group}) => group))]
  return titles.map((title) => [title, flags.filter(({group}) => group === title)])
}

/** Boolean flags have their default in the description, and "(default default)" says nothing. */
export const showsDefault = (type, value) =>
  value !== undefined && value !== 'default' && type !== 'boolean'
