import {existsSync, readdirSync, readFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {expect, test} from 'vitest'
import {ROOT} from '#support/program/build.ts'

const pages = readdirSync(ROOT, {recursive: true, encoding: 'utf8'}).filter(
  (name) => name.endsWith('.md') && !/^(node_modules|dist|packages|coverage)\b/.test(name),
)

/** The anchors that GitHub creates for headings. */
const anchorsOf = (page: string) =>
  [...page.matchAll(/^#+ (.*)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  )

test('links between the pages have existing targets', () => {
  const broken = pages.flatMap((page) =>
    [...readFileSync(join(ROOT, page), 'utf8').matchAll(/\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)/g)]
      .filter(([, path, anchor]) => {
        const target = path ? join(ROOT, dirname(page), path) : join(ROOT, page)
        return (
          !existsSync(target) ||
          (anchor && !anchorsOf(readFileSync(target, 'utf8')).includes(anchor))
        )
      })
      .map(([link]) => `${page}: ${link}`),
  )
  expect(broken).toEqual([])
})

test('the pages for contributors name only source files that exist', () => {
  const files = ['src', 'test', 'scripts']
    .flatMap((folder) =>
      readdirSync(join(ROOT, folder), {recursive: true, encoding: 'utf8'}).map(
        (name) => `/${folder}/${name}`,
      ),
    )
    .concat('/vitest.config.ts', '/src/commands/welcome.ts')
  const names = pages
    .filter((page) => /contributing/i.test(page))
    .flatMap(
      (page) => readFileSync(join(ROOT, page), 'utf8').match(/\w[\w./-]*\.(ts|mjs)\b/g) ?? [],
    )

  expect(names).not.toEqual([])
  expect(names.filter((name) => !files.some((file) => file.endsWith(`/${name}`)))).toEqual([])
})
