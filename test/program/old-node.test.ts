import {spawnSync} from 'node:child_process'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {ROOT} from '#support/program/build.ts'
import manifest from '../../package.json' with {type: 'json'}

const OLDEST = Number(manifest.engines.node.replace('>=', ''))

function runAs(major: number, file: string) {
  const code = `Object.defineProperty(process.versions, 'node', {value: '${major}.0.0'})`
  const args = ['--import', `data:text/javascript,${code}`, join(ROOT, file), '--version']
  return spawnSync(process.execPath, args, {encoding: 'utf8'})
}

describe.each(['bin/nats.js', 'scripts/build/check-dependencies.mjs'])('%s', (file) => {
  test('refuses a Node that is too old, and names the right version', () => {
    const {status, stdout, stderr} = runAs(OLDEST - 1, file)
    expect({status, stdout}).toEqual({status: 1, stdout: ''})
    expect(stderr).toContain(`install Node ${OLDEST} or newer`)
  })

  test('runs on the oldest Node that package.json allows', () => {
    expect(runAs(OLDEST, file)).toMatchObject({status: 0, stderr: ''})
  })
})
