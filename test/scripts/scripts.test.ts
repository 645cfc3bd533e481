import {spawnSync} from 'node:child_process'
import {existsSync, readFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {ROOT} from '#support/program/build.ts'

describe.each([
  ['bench', 'benchmarks/run.mjs', 'startup'],
  ['release', 'scripts/release/run.mjs', 'rehearse'],
])('npm run %s', (_, path, example) => {
  const script = join(ROOT, path)

  test.each([
    [[], /^Usage: /],
    [['nosuch'], /^error: unknown name: nosuch\n/],
    [['constructor'], /^error: unknown name: constructor\n/],
  ])('lists the names for %j', (args, start) => {
    const {status, stderr} = spawnSync(process.execPath, [script, ...args], {encoding: 'utf8'})
    expect(status).toBe(2)
    expect(stderr).toMatch(start)
    expect(stderr).toContain(`\n  ${example} `)
  })

  test('has a file for each name', () => {
    const files = readFileSync(script, 'utf8').match(/(?<=\[')[^']+/g)!
    expect(files.filter((file) => !existsSync(join(dirname(script), file)))).toEqual([])
  })
})
