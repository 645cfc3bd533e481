import {mkdirSync, rmSync, writeFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {cached, convertCached} from '../../scripts/build/cache.mjs'

const INPUTS = [
  'src/input.ts',
  'scripts/docs/generate.mjs',
  'package.json',
  'tsconfig.json',
  'node_modules/.package-lock.json',
]

/** A project whose cache has the text `run 1`. */
async function createProject() {
  const root = temporaryFolder()
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), {recursive: true})
    writeFileSync(join(root, path), text)
  }
  for (const path of [...INPUTS, 'src/other.ts']) write(path, 'old')

  let runs = 0
  const generate = (meanwhile = () => {}) =>
    cached(root, 'text', async () => {
      meanwhile()
      return {text: `run ${++runs}`, inputs: [join(root, 'src/input.ts')]}
    })
  await generate()
  return {root, write, generate}
}

test('a generated text is kept while its inputs have the same content', async () => {
  const {write, generate} = await createProject()
  write('src/input.ts', 'old')
  write('src/other.ts', 'new')
  expect(await generate()).toBe('run 1')
})

test.each([...INPUTS, 'src/added.ts', '.cache/text.json'])(
  'a text is generated again after a change of %s',
  async (path) => {
    const {write, generate} = await createProject()
    write(path, 'new')
    expect(await generate()).toBe('run 2')
    expect(await generate()).toBe('run 2')
  },
)

test('a text is generated again if an input is removed, or was edited during the run', async () => {
  const {root, write, generate} = await createProject()
  rmSync(join(root, 'src/other.ts'))
  expect(await generate(() => write('src/input.ts', 'new'))).toBe('run 2')
  expect(await generate()).toBe('run 3')
})

test('a text is converted again only if it or the recipe has changed', async () => {
  const root = temporaryFolder()
  let runs = 0
  const convert = (texts: string[], recipe: string) =>
    convertCached(texts, async (text) => `${text} ${++runs}`, {root, name: 'texts', recipe})

  expect(await convert(['a', 'b'], 'old')).toEqual(['a 1', 'b 2'])
  expect(await convert(['c', 'a'], 'old')).toEqual(['c 3', 'a 1'])
  expect(await convert(['a'], 'new')).toEqual(['a 4'])
})
