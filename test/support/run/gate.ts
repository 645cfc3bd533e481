import {rmSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {temporaryFolder} from '../lifetime.ts'

export type Gate = {
  /** A shell command that ends when the gate is opened, at the latest at the end of the test. */
  wait: string
  open(): void
}

/**
 * Holds a program until the test lets it go on. As `--trigger` of `subscribe`, it holds back the
 * start of `--wait`.
 */
export function createGate(): Gate {
  const file = join(temporaryFolder(), 'closed')
  writeFileSync(file, '')
  return {
    wait: `while [ -e "${file}" ]; do sleep 0.05; done`,
    open: () => rmSync(file),
  }
}
