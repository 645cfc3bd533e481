import {statSync, symlinkSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {makeFolder} from '#core/os/files.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {testOnLinux} from '#support/linux.ts'

describe('makeFolder', () => {
  test('creates missing folders, and returns the topmost one', () => {
    const folder = temporaryFolder()
    expect(makeFolder(join(folder, 'a', 'b', 'c'), 0o700)).toBe(join(folder, 'a'))
    expect(statSync(join(folder, 'a', 'b', 'c')).mode & 0o777).toBe(0o700)
    expect(makeFolder(join(folder, 'a', 'b'))).toBeUndefined()
    expect(makeFolder(join(folder, 'a', 'd/'))).toBe(join(folder, 'a', 'd/'))
  })

  test('accepts relative paths', () => {
    expect(makeFolder('.')).toBeUndefined()
    expect(makeFolder('test')).toBeUndefined()
  })

  test('fails below a file or a broken link', () => {
    const folder = temporaryFolder()
    writeFileSync(join(folder, 'file'), '')
    symlinkSync('/nowhere', join(folder, 'link'))
    expect(() => makeFolder(join(folder, 'file'))).toThrow('EEXIST')
    expect(() => makeFolder(join(folder, 'file', 'x'))).toThrow('ENOTDIR')
    expect(() => makeFolder(join(folder, 'link', 'x'))).toThrow()
  })

  testOnLinux('/proc', 'fails where no folder can be created, instead of trying forever', () => {
    expect(() => makeFolder('/proc/nats-test/x')).toThrow('ENOENT')
  })
})
