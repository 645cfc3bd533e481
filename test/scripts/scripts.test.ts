import {spawnSync} from 'node:child_process'
import {existsSync, readFileSync} from 'node:fs'
import {dirname, join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {testOnLinux} from '#support/linux.ts'
import {ROOT} from '#support/program/build.ts'

describe.each([
  ['bench', 'benchmarks/run.mjs', 'startup', 'benchmarks/list.mjs'],
  ['release', 'scripts/release/run.mjs', 'rehearse', 'scripts/release/run.mjs'],
])('npm run %s', (_, path, example, list) => {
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
    const files = readFileSync(join(ROOT, list), 'utf8').match(/(?<=\[')[^']+/g)!
    expect(files.filter((file) => !existsSync(join(dirname(script), file)))).toEqual([])
  })
})

describe('the benchmarks at their smallest size', () => {
  const runSmallest = (name: string, TIME_LIMIT: string) =>
    spawnSync(process.execPath, [join(ROOT, 'benchmarks', 'smallest.mjs'), name], {
      env: {...process.env, NATS_PROGRAM: join(ROOT, 'bin', 'nats.js'), TIME_LIMIT},
      encoding: 'utf8',
    })

  testOnLinux('script and /proc', 'fail if one does not end in time', () => {
    expect(runSmallest('browse', '0.001')).toMatchObject({
      status: 1,
      stderr: 'FAILED browse: it did not end within 0.001 s\n',
    })
  })

  test('pass if one is left out', () => {
    const {status, stdout} = runSmallest('patches', '60')
    expect(stdout).toContain('Left out: ')
    expect(status).toBe(0)
  })
})
