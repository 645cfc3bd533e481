import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {ROOT} from './support/build.ts'
import {blocksOf} from './support/session.ts'

const readPage = (name: string) => readFileSync(join(ROOT, name), 'utf8')

test('the README shows how to install, run and test the program', () => {
  // test/demo.test.ts runs the demo.
  expect(blocksOf(readPage('README.md')).flat()).toEqual([
    'npm ci && npm install --global .',
    'npm ci && npm run demo',
    'npm ci && npm test',
  ])
})
