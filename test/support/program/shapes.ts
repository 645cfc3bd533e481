import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import type {Output} from '../../../src/help/help-json.ts'
import {ROOT} from './build.ts'

/** The JSON that the types of each command declare. */
export const SHAPES: {[id: string]: Output[] | undefined} = JSON.parse(
  readFileSync(join(ROOT, 'src', 'shapes.json'), 'utf8'),
)

let words: Set<string> | undefined

/** A field whose name is nowhere in our source was passed on from a newer server. */
function isNewServerField(name: string): boolean {
  words ??= new Set(
    readdirSync(join(ROOT, 'src'), {recursive: true, encoding: 'utf8'})
      .filter((file) => file.endsWith('.ts'))
      .flatMap((file) => readFileSync(join(ROOT, 'src', file), 'utf8').match(/\w+/g) ?? []),
  )
  // Other names, such as subjects and sequences, are data.
  return /^[a-z]\w*$/.test(name) && !words.has(name)
}

/** Lists the differences between the output of a command and its closest shape. */
export function findMismatches(id: string, stdout: string): string[] {
  const outputs = SHAPES[id]
  if (!outputs) return [`src/shapes.json lacks ${id}: run npm run generate`]

  // A single value is indented; streams have one value per line.
  const isWhole = /^([[{]\n|\[\])/.test(stdout)
  const texts = isWhole ? [stdout] : stdout.trimEnd().split('\n')
  let values: unknown[]
  try {
    values = texts.map((text) => JSON.parse(text))
  } catch {
    return [`it does not print JSON: ${stdout}`]
  }

  const shapes = outputs.filter(({lines = false}) => lines !== isWhole).map(({shape}) => shape)
  if (shapes.length === 0) {
    return [`it prints ${isWhole ? 'a value' : 'lines'}, which its types do not declare`]
  }

  return values.flatMap((value) => {
    const found = shapes.map((shape) => compare(value, shape, ''))
    return found.find((one) => one.length === 0) ?? found[0]!
  })
}

/**
 * Lists the differences between a value and a shape, such as
 * `.config.name: string instead of number`. Null matches every shape.
 */
function compare(value: unknown, shape: unknown, path: string): string[] {
  if (shape === 'any' || value === null) return []
  if (shape === undefined) return [`${path}: not declared`]
  if (Array.isArray(value) && Array.isArray(shape)) {
    return value.flatMap((one, i) => compare(one, shape[0], `${path}[${i}]`))
  }

  const isObject = (one: unknown): one is {[name: string]: unknown} =>
    typeof one === 'object' && !Array.isArray(one)
  if (isObject(value) && isObject(shape)) {
    return Object.entries(value).flatMap(([name, member]) => {
      const declared = shape[name] ?? shape['*']
      if (declared === undefined && isNewServerField(name)) return []
      return compare(member, declared, `${path}.${name}`)
    })
  }

  const typeOf = (one: unknown) => (Array.isArray(one) ? 'array' : typeof one)
  const declared = typeof shape === 'string' ? shape : typeOf(shape)
  return typeOf(value) === declared ? [] : [`${path}: ${typeOf(value)} instead of ${declared}`]
}
